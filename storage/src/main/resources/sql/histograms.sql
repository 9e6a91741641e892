-- Exponential histograms in `increases` and `histogram_quantile`. A query cannot call these macros, so they may repeat
-- their parameters. The other rules of macros.sql apply.
--
-- At the scale s, the bucket i has the absolute values from 2^(i / 2^s) to 2^((i + 1) / 2^s). Scales above 8 count
-- as 8. Source: exponentialToNativeHistogram in storage/remote/otlptranslator of Prometheus.

-- A power of 2 within the range of a double.
create macro openwit_power(exponent) as 2 ** greatest(-1074, least(1023.999999, exponent));

-- The buckets from `low` to `high` after the scale is lowered by `shift`. `counts` begins with the bucket `start`, and
-- may be null.
create macro openwit_aligned(counts, start, shift, low, high) as case
    when shift = 0 and start = low and len(counts) = high - low + 1 then counts::double[]
    else list_transform(range(low, high + 1), lambda openwit_i: coalesce(case
        when shift = 0 then counts[greatest(openwit_i - start + 1, 0)]::double
        else list_sum(counts[greatest(openwit_i * (1 << shift) - start, 0) + 1
            : greatest((openwit_i + 1) * (1 << shift) - start, 0)])::double end, 0)) end;

create macro openwit_minus(counts, earlier) as
    list_transform(list_zip(counts, earlier), lambda openwit_pair: openwit_pair[1] - openwit_pair[2]);

create macro openwit_total(zero, positive, negative) as
    zero::double + coalesce(list_sum(positive::double[]), 0) + coalesce(list_sum(negative::double[]), 0);

-- The places of the buckets with observations. The first bucket is always there, because its bounds tell the scale.
create macro openwit_used(counts) as
    list_filter(range(1, len(counts) + 1), lambda openwit_i: openwit_i = 1 or counts[openwit_i] > 0);

-- Both bounds of the buckets at these places of a list that begins with the bucket `low`.
create macro openwit_bounds(places, low, scale, sign) as flatten(list_transform(places, lambda openwit_i:
    [sign * openwit_power((low + openwit_i - 1) / 2 ** scale), sign * openwit_power((low + openwit_i) / 2 ** scale)]));

-- The *position* of a bound is its number among the bounds of scale 8: above 2^19 for values above 1, and negated for
-- negative values. A bucket has the position of its outer bound, and the zero bucket has 0.
create macro openwit_position(bound) as log2(abs(bound)) * 256 + 524288;
create macro openwit_value(position) as openwit_power((position - 524288) / 256);

-- A row's buckets in the state of the aggregate: the position above 42 bits of observations.
create macro openwit_packed(counts, bounds) as list_transform(counts, lambda openwit_count, openwit_i:
    4398046511104 * case when bounds[2 * openwit_i - 1] > 0 then round(openwit_position(bounds[2 * openwit_i]))
        when bounds[2 * openwit_i] < 0 then -round(openwit_position(bounds[2 * openwit_i - 1])) else 0 end::bigint
    + case when openwit_count between 0 and 4398046511103 and openwit_count = floor(openwit_count)
        then openwit_count::bigint
        else error('the buckets of an exponential histogram must have whole numbers below 2^42') end);

-- How many positions a bucket covers; null for the zero bucket.
create macro openwit_width(lower, upper) as case when lower > 0 or upper < 0
    then pow(2, ceil(log2(greatest(1, round(abs(openwit_position(upper) - openwit_position(lower))))))) end;

-- The observations of all rows up to a position.
create macro openwit_up_to(packed, position) as list_sum(list_transform(packed, lambda openwit_row: list_sum(
    list_transform(openwit_row, lambda openwit_one: case when openwit_one >> 42 <= position
        then openwit_one & 4398046511103 else 0 end))))::double;

-- The position of the bucket that has a quantile, by bisection. On the border of two buckets, Prometheus takes the
-- lower one below the median, and otherwise the upper one.
create macro openwit_search(q, packed, total) as list_reduce(range(20, -1, -1),
    lambda openwit_low, openwit_bit: openwit_low + (1 << openwit_bit) * (
        openwit_up_to(packed, openwit_low + (1 << openwit_bit) - 1) < case
            when q < 0.5 then greatest(1, q * total) else least(total, floor(total - (1 - q) * total) + 1) end)::int,
    -1048576::bigint);

-- The first and the last position of the bucket around a position. The zero bucket reaches to the position `zero`.
create macro openwit_span(position, width, zero) as case when abs(position) <= zero then [-zero, zero]
    when position > 0 then [(position - 1) // width * width + 1, (position - 1) // width * width + width]
    else [(position + 1) // width * width - width, (position + 1) // width * width - 1] end;

-- The value at a share of a bucket: linear in the zero bucket, and logarithmic in the others, which begin no earlier
-- than the threshold. The zero bucket ends at 0 if all other observations are on one side of it.
create macro openwit_within(span, share, threshold, inside, is_lowest, is_highest) as case
    when span[1] > 0 then openwit_value(span[2] - (span[2] - greatest(span[1] - 1, inside)) * (1 - share))
    when span[2] < 0 then -openwit_value(-span[1] - (-span[1] - greatest(-span[2] - 1, inside)) * share)
    when is_lowest = is_highest then threshold * (2 * share - 1)
    else threshold * (share - is_highest::int) end + 0;

-- The quantile in packed rows, at their lowest scale and with their widest zero bucket.
-- Source: HistogramQuantile in promql/quantile.go of Prometheus.
create macro openwit_exponential_quantile(q, packed, total, width, threshold) as invoke(
    lambda openwit_q, openwit_rows, openwit_total, openwit_step, openwit_zero, openwit_inside: invoke(
        lambda openwit_at: invoke(
            lambda openwit_span: invoke(
                lambda openwit_before, openwit_through: openwit_within(openwit_span,
                    (openwit_q * openwit_total - openwit_before) / (openwit_through - openwit_before),
                    openwit_zero, openwit_inside, openwit_before = 0, openwit_through = openwit_total),
                openwit_up_to(openwit_rows, openwit_span[1] - 1), openwit_up_to(openwit_rows, openwit_span[2])),
            openwit_span(openwit_at, openwit_step,
                floor(openwit_inside + 1e-6)::bigint // openwit_step * openwit_step)),
        openwit_search(openwit_q, openwit_rows, openwit_total)),
    q, packed, total, coalesce(width, 1)::bigint, threshold,
    case when threshold > 0 then openwit_position(threshold) else 0 end);

-- `increases` gives each bucket of an exponential histogram both of its bounds. Unknown buckets are `[null]`.
create macro openwit_is_exponential(counts, bounds) as counts[1] is not null and len(bounds) = 2 * len(counts);
create macro openwit_is_explicit(counts, bounds) as len(counts) > 0 and len(bounds) is distinct from 2 * len(counts);

-- For the step `anchored` of `increases`: the other series, if its resource has all attributes of this one, and more.
create macro openwit_wider(own, other) as case
    when len(other['entries']) > len(own['entries']) and list_has_all(other['entries'], own['entries'])
    then other['series'] end;

-- The other series, if it is not this one, and no attribute has different values in their resources.
create macro openwit_agreeing(own, other) as case when other['series'] = own['series'] then null
    when list_unique(own['keys'] || other['keys']) = list_unique(own['entries'] || other['entries'])
    then other['series'] end;
