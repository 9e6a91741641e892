-- The record of each `undrain`. It is no migration, for the reason in control.sql.

-- Two nodes may start at the same time.
select pg_advisory_xact_lock(hashtext('openwit_control'));

-- Nodes that an operator has taken back. If a node is also in openwit_drains, the later row counts.
create table if not exists openwit_undrains (
    node  text        primary key,
    since timestamptz not null
);

-- A node of release 0.2.0 carries out `undrain` with exactly this statement. A row that disappears in any other way is
-- no order of an operator.
create or replace function openwit_note_undrain() returns trigger
language plpgsql security definer set search_path from current as $$
begin
    if current_query() = 'delete from openwit_drains where node = $1' then
        insert into openwit_undrains (node, since)
        values (old.node, greatest(clock_timestamp(), old.since + interval '1 microsecond'))
        on conflict (node) do update set since = greatest(openwit_undrains.since, excluded.since);
    end if;
    return null;
end
$$;

do $$
begin
    if not exists (select from pg_trigger
                   where tgrelid = 'openwit_drains'::regclass and tgname = 'openwit_note_undrain') then
        create trigger openwit_note_undrain after delete on openwit_drains
        for each row execute function openwit_note_undrain();
    end if;
end
$$;
