-- The query of the view `increases`. IncreasesView fills in the words in capitals; the durations are nanoseconds.
--
-- The view is not a secure one, so that the engine applies a condition on the name before it sorts the points. It reads
-- only the secure view `metrics`. The engine cannot move that condition into a step that both sides of a join read.
-- Such steps are therefore shared only if IncreasesView fills in the condition. Otherwise a query takes one more scan,
-- and the second sort has all points.
with all_points as not materialized (
    select name, tenant, unit, type, service_name, attributes, resource, scope, scope_name, scope_version,
        start_time, time, monotonic, count, sum, bucket_counts, explicit_bounds, zero_count, zero_threshold,
        positive, positive_offset, negative, negative_offset,
        hash(tenant, service_name, attributes, scope, scope_name, scope_version, unit, type, temporality) as stream,
        hash(stream, resource) as series, hash(batch_id) as batch,
        case when type in ('sum', 'gauge') then value else count::double end as amount,
        coalesce(flags & 1 = 0 and isfinite(amount), false) as has_amount,
        coalesce(epoch_ns(start_time), 0) as start_nanos,
        type <> 'gauge' and temporality is not distinct from 1 as is_delta,
        -- The scale of a point without buckets means nothing.
        case when len(positive) > 0 or len(negative) > 0 then scale end as used_scale,
        openwit_total(zero_count, positive, negative) as total
    from metrics
    where type <> 'gauge' or ends_with(name, '_total') or ends_with(name, '_sum') or ends_with(name, '_count')
        or ends_with(name, '_bucket') and attributes['le'] is not null
), points as not materialized (
    from all_points where WANTED_NAMES
), runs as SHARED (
    -- This step and the next seven find the counters that run on although their start time or resource changes.
    -- Start times within one hour share a row, so that a start time that drifts does not fill the memory.
    select series, name, any_value(columns(['stream', 'is_delta', 'tenant', 'unit', 'type', 'service_name',
            'attributes', 'resource', 'scope', 'scope_name', 'scope_version'])),
        min(start_nanos) as first_start, max(start_nanos) as last_start, max(epoch_ns(time)) as last_nanos
    from points group by series, name, case when not is_delta then start_nanos // 3_600_000_000_000 end
), anchored as (
    -- A Collector may add or omit attributes of the resource. So a series joins the *family* of the series with the
    -- widest resource among those with its start time, or else with its instance, if the two resources agree.
    -- Of equally wide resources only one is tried. `arg_max` would cost three times as much as `first_value`.
    select series, name, stream, is_delta, first_start, last_start, last_nanos,
        resource['service.instance.id'] as instance, cardinality(resource) as width,
        {series: series, keys: list_transform(map_keys(resource), lambda key: hash(key)),
            entries: list_transform(map_entries(resource), lambda entry: hash(entry))} as own,
        case when instance is not null then openwit_agreeing(own, first_value(own) over same_instance)
            when last_start > 0 then openwit_wider(own, first_value(own) over same_instance) end as anchor
    from runs
    window same_instance as (partition by stream, name, instance order by width desc, series)
), compared as (
    -- The widest series of a start time takes the others along into the family of its instance.
    select series, name, is_delta,
        case when last_start > 0 and openwit_agreeing(own, first_value(own) over same_start) is not null
            then first_value(coalesce(anchor, series)) over same_start else anchor end as wider_series,
        first_start < last_start or first_start <= lag(last_nanos) over by_start as has_early_start
    from anchored
    window same_start as (partition by stream, name, last_start order by width desc, series),
        by_start as (partition by series, name order by first_start)
), families as materialized (
    -- Most families have one resource and only plain restarts, and skip the next three steps.
    select series, name, coalesce(max(wider_series), series) as family,
        not bool_or(is_delta) and (bool_or(has_early_start) or count(*) over (partition by family, name) > 1)
            as is_doubtful
    from compared group by series, name
), neighbours as (
    select family, families.name, points.series, start_nanos, amount, type = 'summary' as is_summary,
        epoch_ns(time) as nanos,
        lag(points.series) over earlier as previous_series,
        lag(start_nanos) over earlier as previous_start,
        lag(amount) over earlier as previous_amount,
        lag(nanos) over earlier as previous_nanos,
        lag(nanos, 2) over earlier as second_nanos,
        lag(amount, 2) over earlier as second_amount
    from points join families on points.series = families.series and points.name = families.name
    where has_amount and is_doubtful
    window earlier as (partition by family, families.name order by nanos, start_nanos, amount)
), switches as (
    -- A *variant* is a resource with a start time. Processes that run side by side switch between their variants.
    select *, nanos - previous_nanos as gap,
        series <> previous_series or start_nanos <> previous_start as is_switch,
        is_switch and start_nanos <= previous_nanos and (amount < previous_amount
            -- Two processes report in quick succession, or with about the same value at the same age.
            or gap < (previous_nanos - second_nanos) / 3 and previous_start <= second_nanos
            or abs(start_nanos - previous_start - gap) < gap / 100
                and 3 * (amount - previous_amount) <= coalesce(previous_amount - second_amount, 0)
            -- The older process reports again after the start of a newer one.
            or start_nanos <= second_nanos and second_nanos < previous_start) as is_conflict,
        is_switch and gap = 0 and (start_nanos <> previous_start or amount <> previous_amount)
            -- Adjoining intervals are the only sign of a summary's deltas, and of a young counter's restart to a
            -- higher value.
            or (is_summary or previous_nanos - previous_start <= LOOKBACK)
                and start_nanos = previous_nanos and previous_start between 1 and previous_nanos - 1
            as is_apart,
        start_nanos <> previous_start and start_nanos <= previous_nanos as is_early,
        -- Jobs that overlap: the start moves on with the time, and the former rate fits a count from zero much better.
        case when is_early and previous_start between 1 and previous_nanos - 1 and previous_amount > 0 and amount > 0
            and gap > 0 and start_nanos - previous_start >= gap / 2
            then previous_amount / (previous_nanos - previous_start) end as former_rate,
        abs(ln(greatest(amount - previous_amount, 1e-9) / gap / former_rate))
            > abs(ln(amount / (nanos - start_nanos) / former_rate)) + ln(2) as is_new_process
    from neighbours
), continued as (
    -- The series of the families that have one writer at a time. Writers side by side conflict once in each round of
    -- their variants; a quarter of that suffices.
    select unnest(members) as series, name, family from (
        select family, name, list(distinct series) as members, count(distinct hash(series, start_nanos)) as variants,
            count(*) filter (is_switch) + 1 - variants as comebacks
        from switches group by family, name
        having count(*) filter (is_apart) = 0
            and (comebacks = 0 and 3 * count(*) filter (is_new_process) <= count(*) filter (is_early)
                or 4 * count(*) filter (is_conflict) * variants < comebacks))
), counters as (
    -- A condition on the name reaches both sides of a union, but only one side of a join. Each join with `points`
    -- therefore takes the name from its small side, and the engine hands the range of these names to the scan.
    select series, name, hash(coalesce(max(family), series), name) as counter, count(family) > 0 as is_continued
    from (from continued union all select series, name, null from families) group by series, name
), pairs as (
    -- The points are sorted with a hash in place of their series, whose columns are joined afterwards: with its maps,
    -- a point would take several times the memory and twice the time.
    select points.* exclude (name, tenant, unit, type, service_name, attributes, resource, scope, scope_name,
            scope_version),
        counters.name, counter, is_continued,
        type <> 'summary' and count is not null as is_histogram,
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
        lead(time) over earlier as next_time,
        lead(amount) over earlier as next_amount,
        lead(start_time) over earlier as next_start,
        lag(batch) over earlier = batch as has_previous_in_batch,
        lead(batch) over earlier = batch as has_next_in_batch,
        lag(amount, 2) over earlier as second_amount,
        lag(amount, 3) over earlier as third_amount,
        lag(time, 2) over earlier as second_time,
        lag(time, 3) over earlier as third_time
    from points join counters on points.series = counters.series and points.name = counters.name
    -- The start time keeps apart the processes that report the same series side by side.
    -- A text in the key slows the sort, so the name is there only if the engine must move a condition past the window.
    window earlier as (partition by hash(counter, has_amount), case when not NAMES_ARE_KNOWN then counters.name end
        order by case when not is_continued then start_time end, time, amount)
), linked as (
    select *, epoch_ns(time) - epoch_ns(previous_time) as gap,
        -- A start time that is not before the point's time says that the start is unknown.
        coalesce(gap between 0 and LOOKBACK
            and (start_time is not distinct from previous_start or start_time >= time
                or is_continued and (start_time is null or start_time <= previous_time)), false) as has_previous
    from pairs
), steps as (
    select *,
        coalesce(not has_previous and epoch_ns(time) - epoch_ns(start_time) between 1 and LOOKBACK, false)
            as has_started,
        -- Null if the increase is unknown.
        case when not has_amount then null
            when is_delta or has_started then true
            when has_previous then amount < previous_amount and monotonic is distinct from false
            end as counts_from_zero
    from linked
), marked as (
    -- `fall_level` and `oddity` are null for most points.
    select *,
        case when counts_from_zero and has_previous and not is_delta and gap <= NEARBY
            then previous_amount + amount end as fall_level,
        epoch_ns(previous_time) - epoch_ns(second_time) as last_gap,
        epoch_ns(second_time) - epoch_ns(third_time) as gap_before,
        -- True for a point that one writer does not explain.
        -- Equal points of one batch are no retry, because the ingest node drops a retry that comes so soon.
        case when next_time = time and (next_amount <> amount or has_next_in_batch)
                    and next_start is not distinct from start_time
                or time = previous_time and has_previous and (amount <> previous_amount or has_previous_in_batch)
                then case when has_amount and not is_delta then true end
            when fall_level is null then null
            -- A process that restarts has had three points at even intervals, and falls back to where they began.
            when greatest(amount, third_amount) <= second_amount and second_amount <= previous_amount
                and last_gap between 1 and NEARBY and abs(gap_before - last_gap) <= last_gap / 10 then null
            else true end as oddity
    from steps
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
    from marked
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
), results as SHARED (
    select series, counter, name, time, oddity, fall_level, increase,
        case when not is_histogram then null
            when is_exponential then list_concat(list_reverse(list_select(negatives, negative_places)),
                [case when is_reset then total - openwit_total(0, positives, negatives) else zero_step end],
                list_select(positives, positive_places))
            -- A histogram without buckets is one bucket.
            when increase > 0 and coalesce(len(bucket_counts), 0) = 0 then [increase]
            when counts_from_zero then bucket_counts::double[]
            when not counts_from_zero and has_same_bounds then list_transform(list_zip(bucket_counts, previous_counts),
                lambda pair: pair[1]::double - case when pair[1] < pair[2] then 0 else pair[2] end)
            -- A list of one null says that the observations are in unknown buckets.
            when increase > 0 then [null]
            end as bucket_increases,
        case when is_exponential then list_concat(
                list_reverse(openwit_bounds(negative_places, negative_low, low_scale, -1)),
                [0 - threshold, threshold], openwit_bounds(positive_places, positive_low, low_scale, 1))
            else explicit_bounds end as explicit_bounds,
        case when counts_from_zero is not null then nullif(epoch_ns(time) - epoch_ns(
            case when has_started or is_delta and start_time < time then start_time
                when has_previous then previous_time end), 0) / 1e9 end as seconds,
        case counts_from_zero when true then sum when false then sum - previous_sum end as sum_increase
    from grown
), restless as (
    -- Several writers take at least three odd points or falls. Most counters have fewer, and skip the second sort.
    select counter from results where NAMES_ARE_KNOWN and (oddity or fall_level is not null)
    group by counter having count(*) >= 3
), judged as (
    select *, false as has_several_writers from results where NAMES_ARE_KNOWN and counter not in (from restless)
    union all by name
    select *, count(fall_level) over nearby as falls,
        count(oddity) over nearby >= greatest(3, falls / 3)
        -- Writers that take even turns in the order of their values look like restarts, but each round is a bit higher.
        -- A few falls are easily on a line by chance. The upper limit excludes NaN.
        or falls >= 3 and coalesce(corr(fall_level, epoch_ns(time)) over nearby
            between if(falls < 6, 0.9999, 0.95) and 2, false) as has_several_writers
    from results where not NAMES_ARE_KNOWN or counter in (from restless)
    window nearby as (partition by counter, name order by epoch_ns(time)
        range between NEARBY preceding and NEARBY following)
), partners as (
    -- For each gauge `…_sum` or `…_count`, the name of the other half of its pair.
    select distinct series,
        case when ends_with(name, '_sum') then name[:-5] || '_count' else name[:-7] || '_sum' end as name
    from all_points where type = 'gauge' and (ends_with(name, '_sum') or ends_with(name, '_count'))
), identities as (
    select series, name, any_value(columns(['tenant', 'unit', 'type', 'service_name', 'attributes', 'resource', 'scope',
        'scope_name', 'scope_version']))
    from runs group by series, name
), shown as SHARED (
    -- A gauge `…_sum` or `…_count` needs its partner.
    select identities.* from identities left join (from partners where WANTED_NAMES) as partner using (series, name)
    where type <> 'gauge' or not (ends_with(name, '_sum') or ends_with(name, '_count')) or partner.series is not null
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
from judged join shown as own on judged.series = own.series and judged.name = own.name
