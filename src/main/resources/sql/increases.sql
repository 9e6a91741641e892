-- The query of the view `increases`. IncreasesView fills in the durations, as nanoseconds.
--
-- The view is not a secure one, so that the engine applies a condition on the name before it sorts the points. It reads
-- only the secure view `metrics`. The points are sorted with a hash in place of their series, whose columns are joined
-- afterwards: with its maps, a point would take several times the memory and twice the time.
with points as not materialized (
    select *,
        hash(tenant, attributes, resource, scope, scope_name, scope_version, unit, type, temporality) as series,
        case when type in ('sum', 'gauge') then value else count::double end as amount,
        coalesce(flags & 1 = 0 and isfinite(amount), false) as has_amount,
        type <> 'gauge' and temporality is not distinct from 1 as is_delta,
        -- The scale of a point without buckets means nothing.
        case when len(positive) > 0 or len(negative) > 0 then scale end as used_scale,
        openwit_total(zero_count, positive, negative) as total
    from metrics
    where type in ('sum', 'histogram', 'exponential_histogram') or type = 'gauge' and ends_with(name, '_total')
), pairs as (
    select *,
        lag(start_time) over earlier as previous_start,
        lag(time) over earlier as previous_time,
        lag(amount) over earlier as previous_amount,
        lag(sum) over earlier as previous_sum,
        lag(bucket_counts) over earlier as previous_counts,
        lag(used_scale) over earlier as previous_scale,
        lag(total) over earlier as previous_total,
        lag(positive) over earlier as previous_positive,
        lag(positive_offset) over earlier as previous_positive_offset,
        lag(negative) over earlier as previous_negative,
        lag(negative_offset) over earlier as previous_negative_offset,
        lag(hash(explicit_bounds)) over earlier = hash(explicit_bounds) as has_same_bounds,
        lead(time) over earlier = time and lead(amount) over earlier <> amount
            and lead(start_time) over earlier is not distinct from start_time as is_before_tie,
        lag(amount, 2) over earlier as second_amount,
        lag(amount, 3) over earlier as third_amount,
        epoch_ns(previous_time) - epoch_ns(lag(time, 2) over earlier) as last_gap,
        epoch_ns(lag(time, 2) over earlier) - epoch_ns(lag(time, 3) over earlier) as gap_before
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
            end as counts_from_zero,
        counts_from_zero and has_previous and not is_delta
            and epoch_ns(time) - epoch_ns(previous_time) <= NEARBY as is_fall,
        -- A process that restarts has had three points at even intervals, and falls back to where they began.
        coalesce(greatest(amount, third_amount) <= second_amount and second_amount <= previous_amount
            and last_gap between 1 and NEARBY and abs(gap_before - last_gap) <= last_gap / 10, false)
            as is_like_restart,
        has_amount and not is_delta
            and (is_before_tie or has_previous and time = previous_time and amount <> previous_amount) as is_tied
    from pairs
), scaled as (
    -- This step and the next four subtract exponential histograms at the lower of their scales; see histograms.sql.
    select *, least(8, used_scale, case when not counts_from_zero then previous_scale end) as low_scale,
        (used_scale - low_scale)::bigint as shift,
        case when not counts_from_zero then previous_scale - low_scale end::bigint as previous_shift,
        case when zero_threshold > 0 and isfinite(zero_threshold) then zero_threshold else 0 end as threshold,
        case when threshold > 0 then floor(log2(threshold) * 2 ** low_scale + 1e-6)::bigint end as above_zero,
        greatest(positive_offset >> shift, above_zero) as positive_low,
        greatest(negative_offset >> shift, above_zero) as negative_low,
        (positive_offset + len(positive) - 1) >> shift as positive_high,
        (negative_offset + len(negative) - 1) >> shift as negative_high
    from steps
), aligned as (
    select *, openwit_aligned(positive, positive_offset, shift, positive_low, positive_high) as positive_now,
        openwit_aligned(negative, negative_offset, shift, negative_low, negative_high) as negative_now
    from scaled
), subtracted as (
    select *,
        case when not counts_from_zero then openwit_minus(positive_now, openwit_aligned(previous_positive,
            previous_positive_offset, previous_shift, positive_low, positive_high)) end as positive_step,
        case when not counts_from_zero then openwit_minus(negative_now, openwit_aligned(previous_negative,
            previous_negative_offset, previous_shift, negative_low, negative_high)) end as negative_step
    from aligned
), checked as (
    -- The zero bucket has the rest of the growth, which is also right if it has absorbed other buckets.
    select *, total - openwit_total(0, positive_step, negative_step) - previous_total as zero_step,
        counts_from_zero or least(zero_step, list_min(positive_step), list_min(negative_step)) < 0 as is_reset,
        case when is_reset then positive_now else positive_step end as positives,
        case when is_reset then negative_now else negative_step end as negatives
    from subtracted
), grown as (
    select *, case counts_from_zero when true then amount when false then amount - previous_amount end as increase,
        counts_from_zero is not null and (used_scale is not null or zero_count = count) as is_exponential,
        openwit_used(positives) as positive_places, openwit_used(negatives) as negative_places
    from checked
), results as (
    select series, name, time, increase,
        case when is_exponential then list_concat(list_reverse(list_select(negatives, negative_places)),
                [case when is_reset then total - openwit_total(0, positives, negatives) else zero_step end],
                list_select(positives, positive_places))
            -- A histogram without buckets is one bucket.
            when increase > 0 and count is not null and coalesce(len(bucket_counts), 0) = 0 then [increase]
            when counts_from_zero then bucket_counts::double[]
            when not counts_from_zero and has_same_bounds then list_transform(list_zip(bucket_counts, previous_counts),
                lambda pair: pair[1]::double - case when pair[1] < pair[2] then 0 else pair[2] end)
            -- A list of one null says that the observations are in unknown buckets.
            when increase > 0 and count is not null then [null]
            end as bucket_increases,
        case when is_exponential then list_concat(
                list_reverse(openwit_bounds(negative_places, negative_low, low_scale, -1)),
                [0 - threshold, threshold], openwit_bounds(positive_places, positive_low, low_scale, 1))
            else explicit_bounds end as explicit_bounds,
        case when counts_from_zero is not null then nullif(epoch_ns(time) - epoch_ns(
            case when has_started or is_delta and start_time < time then start_time
                when has_previous then previous_time end), 0) / 1e9 end as seconds,
        case counts_from_zero when true then sum when false then sum - previous_sum end as sum_increase,
        -- True for a point that one writer does not explain. This column and the next are null for most points.
        case when is_tied or is_fall and not is_like_restart then true end as oddity,
        case when is_fall then previous_amount + amount end as fall_level
    from grown
), judged as (
    -- A second sort, which therefore comes after all steps that need many columns.
    select *, count(fall_level) over nearby as falls, count(oddity) over nearby >= greatest(3, falls / 3)
        -- Writers that take even turns in the order of their values look like restarts, but each round is a bit higher.
        -- A few falls are easily on a line by chance. The upper limit excludes NaN.
        or falls >= 3 and coalesce(corr(fall_level, epoch_ns(time)) over nearby
            between if(falls < 6, 0.9999, 0.95) and 2, false) as has_several_writers
    from results
    window nearby as (partition by series, name order by epoch_ns(time)
        range between NEARBY preceding and NEARBY following)
), identities as (
    select series, name, any_value(columns(['tenant', 'unit', 'type', 'service_name', 'attributes', 'resource', 'scope',
        'scope_name', 'scope_version']))
    from points group by series, name
)
select own.tenant, judged.name, own.unit, own.type, own.service_name, time,
    case when not has_several_writers then increase end as increase,
    case when not has_several_writers then bucket_increases
        when own.type in ('histogram', 'exponential_histogram') then [null] end as bucket_increases,
    explicit_bounds,
    case when not has_several_writers then seconds end as seconds,
    own.attributes, own.resource, own.scope, own.scope_name, own.scope_version,
    case when not has_several_writers then sum_increase end as sum_increase,
    has_several_writers
from judged left join identities as own on judged.series = own.series and judged.name = own.name
