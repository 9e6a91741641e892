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
        coalesce(flags & 1 = 0 and not isnan(amount), false) as has_amount,
        type <> 'gauge' and temporality is not distinct from 1 as is_delta
    from metrics
    where type in ('sum', 'histogram', 'exponential_histogram') or type = 'gauge' and ends_with(name, '_total')
), pairs as (
    select *,
        lag(time) over earlier as last_time,
        lag(amount) over earlier as last_amount,
        lag(bucket_counts) over earlier as last_counts,
        lag(hash(explicit_bounds)) over earlier = hash(explicit_bounds) as has_same_bounds
    from points
    window earlier as (partition by series, name, has_amount order by time, amount)
), steps as (
    select *,
        coalesce(epoch_ns(time) - epoch_ns(last_time) <= LOOKBACK, false) as has_last,
        -- A start time that equals the point's time says that the start is unknown.
        coalesce(start_time < time and case when has_last then start_time > last_time
            else epoch_ns(time) - epoch_ns(start_time) <= LOOKBACK end, false) as has_started,
        -- Null if the increase is unknown.
        case when not has_amount then null
            when is_delta or has_started then true
            when has_last then amount < last_amount and monotonic is distinct from false
            end as counts_from_zero
    from pairs
), identities as (
    select series, name, any_value(columns(['tenant', 'unit', 'type', 'service_name', 'attributes', 'resource', 'scope',
        'scope_name', 'scope_version']))
    from points group by series, name
)
select own.tenant, steps.name, own.unit, own.type, own.service_name, time,
    case counts_from_zero when true then amount when false then amount - last_amount end as increase,
    case when counts_from_zero then bucket_counts::double[]
        when not counts_from_zero and has_same_bounds
            then list_transform(list_zip(bucket_counts, last_counts), lambda pair: pair[1]::double - pair[2])
        end as bucket_increases,
    explicit_bounds,
    case when counts_from_zero is not null then nullif(epoch_ns(time) - epoch_ns(
        case when has_started or is_delta and start_time < time then start_time when has_last then last_time end), 0)
        / 1e9 end as seconds,
    own.attributes, own.resource, own.scope, own.scope_name, own.scope_version
from steps left join identities as own on steps.series = own.series and steps.name = own.name
