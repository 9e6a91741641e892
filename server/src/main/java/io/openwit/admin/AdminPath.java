package io.openwit.admin;

import io.openwit.model.HttpPathDescription;
import java.util.Arrays;
import java.util.Optional;

/// The paths of the admin address. [AdminHandler] routes by this table.
public enum AdminPath {
    CONSOLE(
            "GET", "/",
            "The page of the [console](../monitoring.md#the-console).",
            AdminAccessLevel.ANY,
            "",
            "200 with HTML."),
    CONSOLE_FILE(
            "GET", "/console/ID",
            "A script, style sheet or image of the console.",
            AdminAccessLevel.ANY,
            "",
            "200 with the file. 404 for another name."),
    METRICS(
            "GET", "/metrics",
            "The metrics of this process.",
            AdminAccessLevel.SCRAPER,
            "The header `Accept: …` chooses between the text formats of Prometheus and OpenMetrics.",
            "200 with the metrics. With authentication, [tenants are summed](../monitoring.md#metrics-of-each-tenant)"
                    + " unless the caller has the metrics' token or is an operator. 401 without a token that is"
                    + " needed. 404 if `observability.prometheus.enabled` is false."),
    LIVE(
            "GET", "/health/live",
            "Whether the process answers at all.",
            AdminAccessLevel.ANY,
            "",
            "200 with `{\"live\": true}`."),
    READY(
            "GET", "/health/ready",
            "Whether the node listens for data, and its alarms.",
            AdminAccessLevel.ANY,
            "",
            "200 if the node is ready, otherwise 503. Both have `ready`, `state`, `node`, `role`, `doors`,"
                    + " `sync_on_write`, and `alarms` with the `name`, `level` (its severity) and `detail` of each."
                    + " A full WAL raises an alarm but causes no 503. A drained node adds a `detail` with the command"
                    + " that ends the drain. Only an operator and the metrics' token get a `detail`."),
    QUERY(
            "POST", "/api/query",
            "Runs one SQL statement on the views `logs`, `traces`, `metrics` and `increases`.",
            AdminAccessLevel.OWNER,
            "The body is the statement. `format`: `json` (the default, an array of objects), `csv`, `spreadsheet`,"
                    + " `vertical` or `table`. A table cuts values at 60 characters, unless `cut=false`."
                    + " `strict=false` asks for the answer even if it may be incomplete or wrong.",
            "200 with the rows; with `strict=false`, the header `X-OpenWit-Warning` says why they may be wrong. 400"
                    + " for invalid SQL. 403 for a statement that is not allowed. 404 on a node without storage. 409"
                    + " if the answer may be incomplete or wrong. 413 if the"
                    + " statement or the answer is too large, or takes too long. 500 if storage fails or lacks rows."
                    + " 503 if too many queries run. If a query fails after its answer has begun, the connection is"
                    + " closed before the last chunk, or reset for HTTP/1.0."),
    SLICES(
            "GET", "/api/slices",
            "Divides the newest part of a time into slices that one query reads quickly.",
            AdminAccessLevel.OWNER,
            "All optional: `signal`, by default `logs`; `from` and `to`, in seconds since 1970.",
            "200 with `slices`, the newest first, each from `from` to before `to`. Ask again for the time before the"
                    + " last one. Errors as for `/api/query`."),
    TRACE(
            "POST", "/api/trace",
            "Finds when a trace has happened, as `openwit trace` does. Repeat the request while it gives `next`.",
            AdminAccessLevel.OWNER,
            "`id`. Optional: `from`, `to` and `near`, the time of one of its rows, in seconds since 1970;"
                    + " `whole=true`; `next` of the last answer; `strict=false` as for `/api/query`.",
            "200 with `spans` and `logs`, whose `where` selects the rows that were found, and with the time that was"
                    + " `searched`. Errors as for `/api/query`."),
    FLOW(
            "GET", "/api/flow",
            "The stages of this node with their rates, the row counts, the verdict, the figures to tune by (`tuning`)"
                    + " and the alarms.",
            AdminAccessLevel.OWNER,
            "",
            "200 with the figures. A tenant gets only its own row counts and rates."),
    FLOW_HISTORY(
            "GET", "/api/flow/history",
            "The rates and the backlog of the last hour.",
            AdminAccessLevel.OWNER,
            "",
            "200 with `time` and one list for each figure."),
    FLOW_NODES(
            "GET", "/api/flow/nodes",
            "The backlog of the other ingest nodes, as Postgres knows it.",
            AdminAccessLevel.OPERATOR,
            "",
            "200 with `nodes`. 403 for a tenant's token. 503 if Postgres is unreachable."),
    TENANTS(
            "GET", "/api/tenants",
            "What each tenant has sent to this gateway since its start.",
            AdminAccessLevel.OWNER,
            "",
            "200 with `tenants`. 404 on a node without a gateway."),
    TAIL(
            "GET", "/api/tail",
            "The latest rows of the WAL.",
            AdminAccessLevel.OWNER,
            "All optional: `after`, the `cursor` of the previous answer; `tenant`; `signal`; `service`, in which `*`"
                    + " stands for any text; `grep`, plain text in any case; `where`, a condition in SQL; `limit`: 100"
                    + " by default, at most 1,000."
                    + " With `every=true`, rows beyond the limit wait for the next call instead of being skipped. With"
                    + " `whole=true`, a row's texts are truncated at 1 MiB instead of 8 KiB.",
            "200 with `cursor`, `rows`, `more` if rows wait, `skipped_rows`, and `skipped_uncounted` if that count may"
                    + " be too low. 400 for a malformed parameter or another's tenant. 404 on a node without a WAL."
                    + " 503 if too many viewers wait."),
    COST(
            "POST", "/api/cost",
            "What is large in this node's archive, as `openwit cost --sample` shows it. Repeat the request until"
                    + " it is done.",
            AdminAccessLevel.OWNER,
            "All optional: `from`, an age such as `1h` (the default), at most `168h`; `output`, whose selection is"
                    + " tried. An operator's body is a draft of `select`.",
            "200 with `state`: `waiting`, `reading`, or `done` with `result`. 400 for a mistake. 404 on a node"
                    + " without an archive."),
    CAPS(
            "GET", "/api/caps",
            "The groups that have exceeded a cap of an output in the last two minutes, the largest first.",
            AdminAccessLevel.OWNER,
            "",
            "200 with `outputs`, `groups`, and for an operator the YAML of each output in `selects`."
                    + " 404 on a node without a WAL."),
    SENT(
            "POST", "/api/sent",
            "What each output of this node has sent of a trace. Repeat the request until it is done.",
            AdminAccessLevel.OWNER,
            "`trace`. The body has the ids of up to 50 of its batches; without them, the last hour is searched.",
            "As for `/api/cost`."),
    BATCHES(
            "GET", "/api/batches",
            "Searches for batches, the newest first.",
            AdminAccessLevel.OWNER,
            "All optional: `tenant`; `from` (inclusive) and `to` (exclusive), times of arrival such as"
                    + " `2026-01-31T12:00:00Z`; `state`: `WAL_WRITTEN`, `HANDED_OFF`, `STORED` or `FAILED`; `limit`:"
                    + " 100 by default, at most 1,000.",
            "200 with `batches`. 400 for an unknown or malformed parameter. 404 on a node that keeps no metadata. 503"
                    + " if Postgres is unreachable or another search runs."),
    BATCH(
            "GET", "/api/batches/ID",
            "One batch and how far it has come, also at each output. `outputs_only` is true if the node had no storage;"
                    + " `state` is then that of its outputs. With tracing, the batch's own node gives the `trace_id`"
                    + " of a traced batch, and another node names that node in `trace_id_on`.",
            AdminAccessLevel.OWNER,
            "",
            "200 with the batch. A tenant sees only the outputs that were to get it. 400 for a malformed id. 404 if the"
                    + " batch is not known yet or is another tenant's, and on a node that keeps no metadata. 503 if"
                    + " Postgres is unreachable."),
    LETTERS(
            "GET", "/api/deadletters",
            "The newest dead letters of this node.",
            AdminAccessLevel.OWNER,
            "`limit`: dead letters of each kind, 1 to 1,000; 100 by default. `output`: only the dead letters of this"
                    + " output.",
            "200 with `dead_letters`; those of an output have the id `BATCH@NAME` and the field `output`. 400 for"
                    + " another limit. 404 for an unknown output, and on a node without dead letters. 503 if they"
                    + " cannot be read."),
    LETTER(
            "GET", "/api/deadletters/ID",
            "One dead letter with its content.",
            AdminAccessLevel.OWNER,
            "The id of a batch selects all its dead letters. `output`: only the dead letter of this output.",
            "200 with lines of JSON. 404 if the dead letter does not exist or is another tenant's. 503 if it cannot be"
                    + " read."),
    LETTER_GROUPS(
            "GET", "/api/deadletters/groups",
            "The newest dead letters, grouped by reason, tenant and topic.",
            AdminAccessLevel.OWNER,
            "",
            "200 with `groups`, the `total` of dead letters, and `complete`. 404 on a node without dead letters."
                    + " 503 if they cannot be read."),
    LETTER_EXAMPLE(
            "GET", "/api/deadletters/example",
            "The first rows of one dead letter.",
            AdminAccessLevel.OWNER,
            "`letter`: its id.",
            "200 with `reason`, `can_try`, `rows` and `text`. 404 if the dead letter does not exist or is another"
                    + " tenant's."),
    RULES(
            "GET", "/api/rules",
            "The rules for rows that this gateway applies, as YAML.",
            AdminAccessLevel.OPERATOR,
            "",
            "200 with `yaml`, and in `matches` the rows that each entry of `parse`, `discard` and `set` has matched."
                    + " 403 for a tenant's token. 404 on a node without a gateway."),
    TRY_RULES(
            "POST", "/api/rules/try",
            "Applies a draft of rules to one dead letter. Nothing is stored or changed.",
            AdminAccessLevel.OPERATOR,
            "`letter`: its id. The body is the draft.",
            "200 with `accepted`, `rejected`, `notes` and `rows`. 400 for a mistake in the draft. 403 for a tenant's"
                    + " token. 404 for an unknown dead letter."),
    REDRIVE(
            "POST", "/api/deadletters/redrive",
            "Sends dead letters again, and removes those that are accepted.",
            AdminAccessLevel.OWNER_WITHOUT_BROWSER,
            "The body has ids, separated by white space. An empty body means all dead letters, and the id of a batch"
                    + " all of its dead letters. `output`: only the dead letters of this output.",
            "200 with the counts `stored` and `refused`, and `reasons`. 404 if an id is unknown; nothing is sent then."
                    + " 413 for too many ids. 503 if the dead letters cannot be read."),
    SET_ASIDE(
            "POST", "/api/deadletters/set-aside",
            "Moves a batch that waits for storage or for outputs to the dead letters.",
            AdminAccessLevel.OWNER_WITHOUT_BROWSER,
            "The body is the id of the batch. `output`, or the id `BATCH@NAME`: only for this output.",
            "200 with `id`, also if the batch is a dead letter already, and with `letters` if these have other ids. 404"
                    + " if no such batch waits on this node. 503 if it cannot be moved."),
    SCHEMAS(
            "GET", "/api/schemas",
            "The attribute keys and types that this gateway has seen since its start.",
            AdminAccessLevel.OWNER,
            "`signal`: `logs`, `traces` or `metrics`. `tenant`: `default` by default; a tenant's token always gets"
                    + " its own. `format`: `json`, or `yaml` for a schema with the type that each key mostly had.",
            "200 with the keys, and that schema as `draft`. 400 without a valid signal, tenant or format. 404 on a node"
                    + " without a gateway."),
    KAFKA(
            "GET", "/api/sources/kafka",
            "The state of the Kafka consumer and of its partitions.",
            AdminAccessLevel.OWNER,
            "",
            "200 with the state and `partitions`. Only an operator gets `failure` and `guarantees_off`. 404 if the node"
                    + " reads no topic."),
    LAKE_REPAIR(
            "POST", "/api/lake/repair",
            "Repairs the lake after Postgres was restored, and answers when that is done.",
            AdminAccessLevel.OPERATOR,
            "",
            "200 with `repaired`, `lost_files` and `restore_from`, which is null if no rows are lost; after a repair"
                    + " also with `finding`, `registered`, `table_files` and `kept_files`. 403 for a tenant's token."
                    + " 404 on a node without a lake. 503 if Postgres, the bucket or the catalog fails, or a repair"
                    + " runs."),
    LAKE_FORGET(
            "POST", "/api/lake/forget",
            "Lets the queries of all nodes go on without a storage node that is gone for good.",
            AdminAccessLevel.OPERATOR,
            "The body is the name of the node.",
            "200 with `node`. 400 if the node is unknown, or was running within the last 30 seconds. 403 for a tenant's"
                    + " token. 404 on a node without a lake. 503 if Postgres fails."),
    CLUSTER(
            "GET", "/api/cluster",
            "The nodes of the cluster, with their state, load and share of the rows.",
            AdminAccessLevel.TENANT,
            "",
            "200 with the nodes. A node that belongs to no cluster lists itself."),
    CLUSTER_HEALTH(
            "GET", "/api/cluster/health",
            "Whether all acknowledged rows of the cluster are stored, its problems, its alarms with their remedies,"
                    + " Kafka's lag, and each node's figures, advice and number of dead letters.",
            AdminAccessLevel.TENANT,
            "",
            "200, also if the cluster has a problem: `level` in `verdict` is `ok`, `warn` or `bad`, and `passes_check`"
                    + " is the answer of `cluster --check`. A tenant gets no problems, no figures and no numbers of"
                    + " dead letters."),
    ARCHIVE(
            "GET", "/api/cluster/archive",
            "The size of a node's archive, which stays on the node after a drain.",
            AdminAccessLevel.OPERATOR,
            "`node`: the name of a node with the same Postgres; the node that is asked by default.",
            "200 with `days` and `bytes`, and for the node that is asked `outputs_with_gaps` and `in_bucket`. 400 if"
                    + " this node cannot know that archive. 403 for a tenant's token."
                    + " 503 if Postgres or the disk fails."),
    DRAIN(
            "POST", "/api/cluster/drain",
            "Stops giving a node new work. Does not wait until the node is empty.",
            AdminAccessLevel.OPERATOR,
            "The body is the name of the node. An empty body means the node that is asked.",
            "200 with the nodes. 400 if the node is unknown, or cannot be drained from here. 403 for a tenant's token."
                    + " 503 if Postgres or the disk fails; nothing has changed then."),
    UNDRAIN(
            "POST", "/api/cluster/undrain",
            "Lets a drained node take work again.",
            AdminAccessLevel.OPERATOR,
            "As for `/api/cluster/drain`.",
            "As for `/api/cluster/drain`."),
    LAKE_IMPORT(
            "POST", "/api/lake/import",
            "Begins to move the Parquet files of this storage node into the lake, unless an import runs.",
            AdminAccessLevel.OPERATOR,
            "",
            "As for `/api/lake/import/state`."),
    LAKE_IMPORT_STATE(
            "GET", "/api/lake/import/state",
            "How far the last import since the start of this node has come.",
            AdminAccessLevel.OPERATOR,
            "",
            "200 with `running`, `finished`, the `files`, `bytes` and `rows` that were moved, `files_left`,"
                    + " `bytes_left`, the last `failure`, the files that were `refused`, and the alarm about `damaged`"
                    + " ones. 403 for a tenant's token. 404 on a node without a lake."),
    ERASE_PLAN(
            "GET", "/api/erase/plan",
            "What an erasure of a tenant would delete on this node.",
            AdminAccessLevel.OPERATOR,
            "`tenant`.",
            "200 with `places`, and with the processes that may have rows too: `senders`, `endpoints` and `outputs`."
                    + " Also with `watch`, the buckets that are `turned_off`, and what `--isolated` has `cut_off`."
                    + " 400 without a valid tenant. 403 for a tenant's token. 503 if storage is busy."),
    ERASE(
            "POST", "/api/erase",
            "Begins to erase a tenant on this node alone. `openwit erase` calls it on each node.",
            AdminAccessLevel.OPERATOR,
            "`tenant`. `order`: an id of up to 64 letters, digits and hyphens, the same for all nodes. `hold`: `true`"
                    + " as for `/api/erase/hold`. The body has a line for each ingest node that gets the order: its"
                    + " name, and its `cut` if it has answered already. A single node needs no id and no body. `watch`:"
                    + " as the plan gave it before the first `cut`; storage then answers 503 if it has a later row.",
            "200 as for `/api/erase/state`. 400 for a malformed tenant, id or line. 403 for a tenant's token."
                    + " 413 for too many lines. 503 if the order cannot be recorded; nothing has changed then."),
    ERASE_HOLD(
            "POST", "/api/erase/hold",
            "Keeps throttling the new rows of an erased tenant, while other nodes erase it.",
            AdminAccessLevel.OPERATOR,
            "`tenant`. `hold`: `true` for the next 30 seconds; any other value ends the hold.",
            "As for `/api/erase/state`."),
    ERASE_STATE(
            "GET", "/api/erase/state",
            "How far the last erasure of a tenant has come on this node.",
            AdminAccessLevel.OPERATOR,
            "`tenant`.",
            "200 with `ordered` (null without an erasure), `order`, `cut`, `finished`, `paused`, the places that are"
                    + " `done`, what the `unfinished` ones wait for, and the buckets that are `turned_off` and not"
                    + " erased. 400 without a valid tenant. 403 for a tenant's token.");

    private static final String ID = "ID";

    @SuppressWarnings("ImmutableEnumChecker") // A record of strings is immutable.
    private final HttpPathDescription definition;

    private final AdminAccessLevel access;

    AdminPath(String method, String path, String purpose, AdminAccessLevel access, String parameters, String answers) {
        definition = new HttpPathDescription(method, path, purpose, access.description(), parameters, answers);
        this.access = access;
    }

    /// The entry for the path of a request. An exact match goes before a path that ends with an id.
    static Optional<AdminPath> of(String requested) {
        return Arrays.stream(values())
                .filter(entry -> entry.path().equals(requested))
                .findFirst()
                .or(() -> Arrays.stream(values())
                        .filter(entry -> entry.path().endsWith(ID) && requested.startsWith(entry.beforeId()))
                        .findFirst());
    }

    public HttpPathDescription definition() {
        return definition;
    }

    AdminAccessLevel access() {
        return access;
    }

    public String path() {
        return definition.path();
    }

    /// The text in place of `ID`, in a path for which [#of] returns this entry.
    String idIn(String requested) {
        return path().endsWith(ID) ? requested.substring(beforeId().length()) : "";
    }

    /// The answer of a node that lacks the part behind this path.
    public AdminRouteException missing() {
        return AdminRouteException.unknown(switch (this) {
            case COST, SENT -> "this node has no archive: ask an ingest node with archive.enabled";
            case LETTERS, LETTER, REDRIVE, SET_ASIDE ->
                "this node has no dead letters: ask an ingest node or a gateway";
            case TAIL -> "this node has no WAL, or is still starting: ask an ingest node";
            case SCHEMAS -> "this node has no gateway, or is still starting: ask a gateway";
            case KAFKA ->
                "this node reads no topic: ingestion.sources.kafka.enabled is false, or the node is still starting";
            default -> "this node has nothing to show here: ask a node with another role";
        });
    }

    String whyTooLarge() {
        return switch (this) {
            case QUERY -> "a query can have at most " + AdminHandler.MAX_BODY_BYTES + " bytes";
            case REDRIVE -> "too many ids: send fewer, or none for all dead letters";
            case ERASE, ERASE_PLAN, ERASE_HOLD, ERASE_STATE -> "the body names too many nodes";
            default -> "the body is too large";
        };
    }

    private String beforeId() {
        return path().substring(0, path().length() - ID.length());
    }
}
