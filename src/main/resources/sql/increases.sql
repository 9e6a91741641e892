-- The view `increases`. IncreasesView fills in the lookback.
--
-- The view is not a secure one, so that the engine applies a condition on the name before it sorts the points. It reads
-- only the secure view `metrics`. The points are sorted with a hash in place of their series, whose columns are joined
-- afterwards: with its maps, a point would take several times the memory and twice the time.
create temp view increases as
with points as not materialized (
    select *,
        hash(tenant, attributes, resource, scope, scope_name, scope_version, unit, type, temporality) as series,
        case when type in ('sum', 'gauge') then value else count::double end as amount,
        coalesce(flags & 1 = 0 and isfinite(amount), false) as has_amount,
        type <> 'gauge' and temporality is not distinct from 1 as is_delta
    from metrics
    where type in ('sum', 'histogram', 'exponential_histogram') or type = 'gauge' and ends_with(name, '_total')
), pairs as (
    select *,
        lag(start_time) over earlier as previous_start,
        lag(time) over earlier as previous_time,
        lag(amount) over earlier as previous_amount,
        lag(bucket_counts) over earlier as previous_counts,
        lag(hash(explicit_bounds)) over earlier = hash(explicit_bounds) as has_same_bounds
    from points
    -- The start time keeps apart the processes that report the same series, one after the other or side by side.
    window earlier as (partition by series, name, has_amount order by start_time, time, amount)
), steps as (
    select *,
        -- A start time that is not before the point's time says that the start is unknown.
        coalesce(epoch_ns(time) - epoch_ns(previous_time) between 0 and LOOKBACK
            and (start_time is not distinct from previous_start or start_time >= time), false) as has_previous,
        coalesce(not has_previous and epoch_ns(time) - epoch_ns(start_time) between 1 and LOOKBACK, false)
            as has_started,
        -- Null if the increase is unknown.
        case when not has_amount then null
            when is_delta or has_started then true
            when has_previous then amount < previous_amount and monotonic is distinct from false
            end as counts_from_zero
    from pairs
), identities as (
    select series, name, any_value(columns(['tenant', 'unit', 'type', 'service_name', 'attributes', 'resource', 'scope',
        'scope_name', 'scope_version']))
    from points group by series, name
)
select own.tenant, steps.name, own.unit, own.type, own.service_name, time,
    case counts_from_zero when true then amount when false then amount - previous_amount end as increase,
    case when counts_from_zero then bucket_counts::double[]
        when not counts_from_zero and has_same_bounds then list_transform(list_zip(bucket_counts, previous_counts),
            lambda pair: pair[1]::double - case when pair[1] < pair[2] then 0 else pair[2] end)
        end as bucket_increases,
    explicit_bounds,
    case when counts_from_zero is not null then nullif(epoch_ns(time) - epoch_ns(
        case when has_started or is_delta and start_time < time then start_time
            when has_previous then previous_time end), 0) / 1e9 end as seconds,
    own.attributes, own.resource, own.scope, own.scope_name, own.scope_version
from steps left join identities as own on steps.series = own.series and steps.name = own.name
