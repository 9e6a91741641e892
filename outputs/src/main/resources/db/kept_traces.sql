-- The traces that outputs with keep_traces send whole. This is no migration, because an earlier OpenWit refuses to
-- start with a migration that it does not know. The first node with such an output runs it.

-- Two nodes may start at the same time.
select pg_advisory_xact_lock(hashtext('openwit_kept_traces'));

-- Times that are numbers are nanoseconds since 1970 by the clock of Postgres. The class KeptTraceStore describes the
-- columns.
create table if not exists openwit_kept_trace_nodes (
    output       text        not null,
    node         text        not null,
    position     bigint      not null,
    noted_nanos  bigint      not null,
    needed_nanos bigint      not null,
    stopped      boolean     not null,
    reported     timestamptz not null,
    primary key (output, node)
);

-- KeptTraceTables gives each block its number. The sequence serves only a writer that gives none.
create table if not exists openwit_kept_traces (
    output     text   not null,
    node       text   not null,
    number     bigint generated always as identity,
    from_nanos bigint not null,
    to_nanos   bigint not null,
    ids        bytea  not null,
    doubt      text   not null,
    primary key (output, node, number)
);

-- An existing table may lack these columns. The defaults apply to its rows, and to a writer that omits the columns.
alter table openwit_kept_trace_nodes
    add column if not exists conditions   text   not null default '',
    add column if not exists resume_nanos bigint not null default 9223372036854775807,
    add column if not exists ahead_nanos  bigint not null default 0;

alter table openwit_kept_traces
    add column if not exists conditions text not null default '',
    add column if not exists tenant     text not null default '';

create index if not exists openwit_kept_traces_by_node on openwit_kept_traces (node, number);
