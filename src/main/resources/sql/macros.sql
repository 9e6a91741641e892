-- The functions that OpenWit adds to the engine. SqlComparisonRewriter inserts calls of those named `openwit_…`.
-- A macro mentions its parameter once, and passes it to a lambda if it needs the value twice. Otherwise the engine
-- would copy the argument, and its work would double with each level of nested calls.
-- In `having`, the engine prefers an alias of the query to a lambda's parameter, so parameters begin with `openwit_`.
-- It also takes `parameter.member` for a column there.

-- The number in a text, or null. The engine would sort NaN above all numbers.
create macro number(x) as invoke(
    lambda openwit_double: case when not isnan(openwit_double) then openwit_double end, try_cast(x as double));

-- For equality. A text that is no number becomes NaN, which differs from all numbers.
create macro openwit_number_or_nan(x) as invoke(
    lambda openwit_text: case when openwit_text is not null
        then coalesce(try_cast(openwit_text as double), 'nan'::double) end,
    x);

-- The next two macros return a pair that also tells apart the integers from 2^53 on, which can share a double.
create macro openwit_exact_or_nan(x) as invoke(
    lambda openwit_text: case when openwit_text is not null then {
        'near': coalesce(try_cast(openwit_text as double), 'nan'::double),
        'whole': case when abs(try_cast(openwit_text as double)) >= 9007199254740992
            then coalesce(try_cast(openwit_text as hugeint), 0) else 0 end} end,
    x::varchar);

create macro openwit_exact(x) as invoke(
    lambda openwit_pair: case when not isnan(struct_extract(openwit_pair, 'near')) then openwit_pair end,
    openwit_exact_or_nan(x));

-- The bytes of the id in a text, padded as SqlLiteralParser pads a literal. Any other text becomes its own bytes.
create macro openwit_id(x, digits) as invoke(
    lambda openwit_text: coalesce(
        invoke(
            lambda openwit_digits: case when regexp_full_match(openwit_digits, '[0-9a-f]+') then unhex(case
                when digits = 0 or length(openwit_digits) > 32 then openwit_digits
                else lpad(openwit_digits, case when length(openwit_digits) > digits then 32 else digits end, '0')
                end) end,
            regexp_replace(lower(trim(openwit_text)), '^(?:0x|(\w{8})-(\w{4})-(\w{4})-(\w{4})-)', '\1\2\3\4')),
        try_cast(openwit_text as blob),
        encode(openwit_text)),
    x::varchar);

create macro openwit_hex(x) as lower(hex(x));

-- The engine reads an offset only if it follows the time without a blank. A name after the offset adds nothing.
create macro openwit_time_text(x) as
    regexp_replace(x::varchar, '(:\d\d(?:\.\d+)?) *(?:UTC|GMT)?([+-]\d\d(?::?\d\d)?|Z)(?: [A-Z]+)?$', '\1\2');

-- These macros hide the engine's counters, which would show a tenant how many queries the others run. Each query has
-- its own connection and transaction, so its start in microseconds can stand for all four.
create macro txid_current() as epoch_us(now())::ubigint;
create macro current_transaction_id() as txid_current();
create macro current_query_id() as txid_current();
create macro current_connection_id() as txid_current();
