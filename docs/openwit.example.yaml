# The configuration of OpenWit: every key, with its default as a comment. A node starts with this
# file as it is. To set a key, remove the # before its name and change the value. Leave the other keys as comments, so
# that they follow the defaults of later versions.
#
#   openwit config check FILE          finds mistakes before a start; an unknown key is a mistake
#   openwit config show --config FILE  prints every value and where it came from
#
# Sizes are written as 4096, 64KiB, 64MiB or 1GiB, and times as 200ms, 30s, 5m, 1h or 7d. ${VAR} and ${VAR:-default}
# insert environment variables. "" means that the key is not set.
#
# In the repository, this file is generated from ConfigKeys.java and OutputEntryKeys.java.

deployment:
  # standalone or distributed; by default it follows from deployment.role, which it must not contradict
  #mode: ""
  # the part that this process runs: standalone, gateway, ingest, storage or control; the option --role overrides it
  #role: standalone

node:
  # the node's name, which must stay the same over restarts; by default the name that the data directory has stored, and
  # for a new directory the host's name
  #id: ""
  # directory of all files of this node; each process needs its own; a relative path starts at the working directory
  #data_dir: ./data

tls:
  # whether all ports except those of gossip and probes use TLS, and the connections to ingest nodes and storage too;
  # the keys of a single port or connection override this section
  #enabled: false
  # PEM file with the node's certificate chain; read again when it changes
  #cert_path: ""
  # PEM file with the private key of tls.cert_path; read again when it changes
  #key_path: ""
  # PEM file with the CAs that verify the nodes that this node calls; read again when it changes; not used for client
  # certificates; by default the JVM's trust store
  #ca_path: ""
  # PEM file with the CAs of client certificates at the OTLP ports and the admin address, but not at the ports for
  # nodes; read again when it changes; a certificate whose common name is a tenant counts as its token
  #client_ca_path: ""

ingestion:
  sources:
    grpc:
      # whether the node accepts OTLP over gRPC
      #enabled: true
    http:
      # whether the node accepts OTLP and log lines over HTTP
      #enabled: true
    kafka:
      # whether the node reads Kafka topics
      #enabled: false
  batching:
    # a batch closes when it has this many rows; if this key is set, a larger request is split
    #batch_size: 8192
    # a batch closes when it has this many bytes of OTLP, or earlier when its Arrow messages reach 4 MiB; a larger
    # request is split over several batches
    #batch_bytes: 4MiB
    # maximum milliseconds from a batch's first row until it closes; a small batch waits at most a twentieth of this for
    # more requests, or up to 180 in a busy cluster of more than three ingest nodes; if this key is set, Kafka's records
    # wait for all of it
    #batch_timeout_ms: 200
  kafka:
    # HOST:PORT of the brokers, as a list or separated by commas
    #brokers: ""
    # the consumer group
    #group_id: openwit
    # topics to read: names, or {pattern, format, signal, tenant, service, from_header, require_token, on_error,
    # attributes, headers}; format is otlp_proto, otlp_json, ndjson, text or multiline; on_error is dead_letter or stop;
    # attributes (topic, partition, offset, key) and headers list what rows keep of their record
    #topics: []
    # librdkafka, java, or auto: librdkafka if the installed library keeps all guarantees with the login, otherwise java
    #client: auto
    # earliest or latest: where to start in a topic that the group has never read, or if the record at its offset is
    # gone
    #auto_offset_reset: earliest
    # further settings of the Kafka client by librdkafka's names, such as {security.protocol: SASL_SSL}; their values
    # are never shown
    #properties: {}
  grpc:
    # address to listen on for OTLP over gRPC
    #bind: 127.0.0.1
    # port for OTLP over gRPC; 0 picks a free port
    #port: 4317
    # size of the largest message after decompression; a larger one gets RESOURCE_EXHAUSTED
    #max_message_size: 64MiB
    # maximum open connections; beyond it a new connection evicts another, preferably an idle one
    #max_connections: 16384
    # a client must connect again after about this time, so that a load balancer can give it to a new gateway
    #max_connection_age: 3600s
    tls:
      # whether the OTLP/gRPC port uses TLS; by default as tls.enabled
      #enabled: ""
      # PEM file with the certificate of the OTLP/gRPC port and its chain; read again when it changes; by default
      # tls.cert_path
      #cert_path: ""
      # PEM file with the private key of ingestion.grpc.tls.cert_path; read again when it changes
      #key_path: ""
      # PEM file with the CAs of client certificates; read again when it changes; a certificate whose common name is a
      # tenant counts as its token
      #client_ca_path: ""
  http:
    # address to listen on for OTLP over HTTP
    #bind: 127.0.0.1
    # port for OTLP over HTTP; 0 picks a free port
    #port: 4318
    # maximum requests in flight; further ones get 503 with Retry-After
    #max_concurrent_requests: 1024
    # milliseconds for a whole body to arrive; a slower client gets 503 with Retry-After
    #request_timeout_ms: 30000
    # MiB of the largest body, both as it arrives and after decompression; a larger one gets 413
    #max_payload_size_mb: 64
    # milliseconds for which a throttled request of remote write, Loki push or bulk waits before it gets 503; keep it
    # below the timeout of your shippers
    #throttle_wait_ms: 4000
    cors:
      # origins of the web pages that may send telemetry from browsers, such as [https://shop.example]; "*" matches any
      # text, and alone allows all origins
      #allowed_origins: []
    # version that /es reports; some shippers refuse a server that is older than they are
    #elasticsearch_version: 8.19.0
    tls:
      # whether the OTLP/HTTP port uses TLS; by default as tls.enabled
      #enabled: ""
      # PEM file with the certificate of the OTLP/HTTP port and its chain; read again when it changes; by default
      # tls.cert_path
      #cert_path: ""
      # PEM file with the private key of ingestion.http.tls.cert_path; read again when it changes
      #key_path: ""
      # PEM file with the CAs of client certificates; read again when it changes; a certificate whose common name is a
      # tenant counts as its token
      #client_ca_path: ""

gateway:
  # role gateway: HOST:PORT of every ingest node, the same list in every gateway; a gateway in a cluster
  # (networking.gossip) needs none, and then uses all ingest nodes of the cluster
  #ingest_nodes: []
  # file with the token that a gateway or a standalone node sends to the other ingest nodes
  #token_file: ""
  tls:
    # whether the gateway reaches the ingest nodes with TLS; by default as tls.enabled
    #enabled: ""
    # PEM file with the certificate that the gateway presents as a client; it can replace the token; without a token, by
    # default tls.cert_path
    #cert_path: ""
    # PEM file with the private key of gateway.tls.cert_path
    #key_path: ""
    # PEM file with the CAs that sign the certificates of the ingest nodes; by default tls.ca_path
    #ca_path: ""

ingest_node:
  # address to listen on for batches from gateways and standalone nodes
  #bind: 127.0.0.1
  # port for batches from gateways; 0 picks a free port
  #port: 50051
  # tokens file with the tokens of the gateways and standalone nodes; read again when it changes
  #tokens_file: ""
  tls:
    # whether the port for gateways uses TLS; by default as tls.enabled
    #enabled: ""
    # PEM file with the certificate of the port for gateways and its chain; read again when it changes; by default
    # tls.cert_path
    #cert_path: ""
    # PEM file with the private key of ingest_node.tls.cert_path; read again when it changes
    #key_path: ""
    # PEM file with the CAs of client certificates; read again when it changes; such a certificate counts as a token
    #client_ca_path: ""

processing:
  buffer:
    # how many requests may wait for their answer; further ones are throttled
    #max_size_messages: 16384
    # bytes of requests that are not answered yet, after decompression; further requests are throttled
    #max_size_bytes: 128MiB
  # whether duplicate rows and requests are dropped
  #dedup_enabled: true
  # seconds for which a row's fingerprint is remembered; time while the node is stopped does not count; an equal request
  # is still dropped within processing.dedup.request_window_seconds
  #dedup_window_seconds: 300
  dedup:
    # maximum row fingerprints; beyond it the oldest are evicted early, and counted; by default as many as fit into
    # memory.max_memory_gb, up to 8,388,608
    #max_entries: ""
    # maximum request fingerprints; through a gateway or in a cluster, a request takes up to one for each resource; by
    # default half as many as for rows
    #max_requests: ""
    # seconds for which a request's fingerprint is remembered; time while the node is stopped does not count
    #request_window_seconds: 3600
    # overrides processing.dedup_enabled for single tenants, such as {acme: {enabled: false}}
    #tenants: {}
  wal:
    # whether rows are synced to disk before the answer; with false, a power cut loses acknowledged rows
    #sync_on_write: true
    copy:
      # s3://BUCKET/PATH or file:///PATH; if set, the node copies its WAL there before it acknowledges rows
      #url: ""
      # how long the copy keeps a batch after storage and all outputs have acknowledged it
      #keep_seconds: 600
    # bytes of one file of a busy WAL; a multiple of 4096, and at least twice ingestion.batching.batch_bytes
    #segment_bytes: 128MiB
    # largest size of the WAL, at least three times processing.wal.segment_bytes; requests are throttled when it is
    # full; by default half of the volume, also after the volume has grown
    #max_bytes: ""
    # bytes of the volume that must stay free; requests are throttled when less is free; by default two segments and the
    # largest group of batches that is written at once
    #reserve_bytes: ""

deadletter:
  # bytes of all dead letters: half for batches, a quarter for Kafka records, a quarter for rejected rows
  #max_bytes: 1GiB

validation:
  # attributes that a log record, span, event, link or scope may have; resources and metric points may have more,
  # because their attributes identify them
  #max_attributes: 4096
  # largest value of an attribute, body of a log record, or name, unit or description of a metric; a whole row is
  # limited to 3MiB
  #max_value_bytes: 3MiB
  # applies to a row beyond validation.max_attributes, validation.max_value_bytes or 3MiB: reject keeps it whole as a
  # dead letter, truncate stores it without the excess and counts it
  #on_excess: reject
  time:
    # a timestamp more than this before the row's arrival is cleared and counted; without another time, a log is dated
    # at its arrival, and a span, a point or a log of import is rejected; this is meant for absurd times, so keep it far
    # above storage_node.retention.days
    #max_past: 3650d
    # a timestamp more than this after the row's arrival is treated like one before validation.time.max_past
    #max_future: 7d
  # attributes that rows and their resources must have, such as [{tenant: acme, signal: logs, resource: {service.name:
  # {type: string, required: true}}, attributes: {http.status_code: int}, unknown: keep}]; the first entry that matches
  # a row applies, and "*" matches all tenants; read again when the file changes
  #schemas: []
  # applies when an attribute changes its type in rows without a schema: count keeps and counts the row, reject rejects
  # it; read again when the file changes
  #type_conflicts: count

normalisation:
  # turns the fields in the body of a log into columns and attributes, such as [{where: "service_name = 'shop'", format:
  # json}]; format is json, logfmt, text, a list of these, or auto for all three, or give a pattern with named groups
  # instead; zone, such as Europe/Berlin, applies to timestamps without one; the first entry that matches applies; read
  # again when the file changes
  #parse: []
  # rows that are acknowledged and counted, but neither stored nor sent, such as [{name: debug, signal: logs, where:
  # "severity between 1 and 8"}]; read again when the file changes
  #discard: []
  # sets string attributes on rows or their resources, such as [{resource: {deployment.environment.name: prod}}]; {sql:
  # EXPRESSION} returns a string; an existing value stays unless overwrite is true; columns replaces name or
  # severity_text; read again when the file changes
  #set: []
  # keys of attributes that are not stored, such as [password, "internal.*"]; read again when the file changes
  #drop: []
  # keys of attributes whose value becomes its hash, such as [user.email]; read again when the file changes
  #hash: []
  # whether drop and hash match keys in any letter case, and also reach into nested values, into a body that is a map,
  # and into JSON strings; read again when the file changes
  #nested: true
  # file with the secret key of hashes, which has at least 16 bytes and is the same on all gateways; make it with
  # openssl rand -hex 32; read again when the configuration file changes
  #hash_key_file: ""
  # hmac_sha256 needs normalisation.hash_key_file; plain_sha256 has no key, so a guess reveals a value, and is only for
  # hashes that must match stored ones; read again when the file changes
  #hash_algorithm: hmac_sha256
  redact:
    # kinds of values to redact in the strings, numbers and keys of a row; read again when the file changes
    #find: []
    # further kinds in the syntax of RE2, such as {order: 'ORD-[0-9]{8}'}; read again when the file changes
    #patterns: {}
    # mask leaves only the kind of a value; hash adds its hash, and needs normalisation.hash_key_file; read again when
    # the file changes
    #with: mask
    # keys of attributes that are not redacted, such as [client.address]; read again when the file changes
    #except: []
  # new names of keys, such as {http.status_code: http.response.status_code}; read again when the file changes
  #rename: {}
  # whether old names of OpenTelemetry's semantic conventions, such as http.method, become the stable ones; read again
  # when the file changes
  #semantic_conventions: false
  # letter case of stored keys: keep, lowercase or snake_case; read again when the file changes
  #keys: keep

archive:
  # whether the archive is written
  #enabled: true
  # s3://BUCKET/PATH or file:///PATH; with it, the node also copies its archive there, within about a minute
  #url: ""
  retention:
    # days that the archive keeps
    #days: 7
    # largest size of the archive; beyond it the oldest files are evicted, unless they wait for archive.url; by default
    # a fifth of the volume, also after the volume has grown
    #max_bytes: ""
  # with archive.on_lag: gap, bytes of the WAL that the archive may lag behind; by default half of
  # processing.wal.max_bytes
  #max_lag_bytes: ""
  # backpressure: the WAL keeps what the archive has not taken, and requests are throttled when it is full; gap: the
  # archive skips batches and records which ones
  #on_lag: backpressure

# further backends that get the accepted rows, each at its own pace, such as [{name: vendor, otlp: {endpoint:
# "https://otlp.example"}}]; roles without a WAL ignore them; read again when the file changes
#outputs: []
# The keys of an entry in this list. It has either otlp or flight, and omits the keys that are "":
#   # required; identifies the output in metrics, alarms and commands, and identifies its WAL position
#   name: ""
#   otlp:
#     # the backend, such as https://otlp.example; over HTTP, the signal's entry of otlp.paths is added to its path; for
#     # gRPC also HOST:PORT, grpc://HOST:PORT or grpc+tls://HOST:PORT; USER:PASSWORD@ before the host is sent as basic
#     # authentication; credentials and a query are never shown
#     endpoint: ""
#     paths:
#       # over HTTP, what is added to otlp.endpoint for logs; by default /v1/logs
#       logs: ""
#       # over HTTP, what is added to otlp.endpoint for traces; by default /v1/traces
#       traces: ""
#       # over HTTP, what is added to otlp.endpoint for metrics; by default /v1/metrics
#       metrics: ""
#     # OTLP over HTTP or over gRPC; by default http, or grpc if the endpoint begins with grpc:// or grpc+tls://
#     protocol: ""
#     # how requests are compressed; zstd sends about a fifth fewer bytes than gzip
#     compression: gzip
#     # headers of each request, such as {X-Scope-OrgID: "{tenant}"}; {tenant} stands for the tenant of the rows; the
#     # values are never shown
#     headers: ""
#     # file with further headers, as lines of the form Name: value, or as YAML; read again when it changes
#     headers_file: ""
#     # file with a bearer token; read again when it changes
#     token_file: ""
#     # whether the backend uses TLS; by default if its endpoint begins with https:// or grpc+tls://; the node's section
#     # tls does not apply to outputs
#     tls: ""
#     # PEM file with the output's client certificate
#     cert_path: ""
#     # PEM file with the private key of otlp.cert_path
#     key_path: ""
#     # PEM file with the CAs that sign the certificate of the backend; by default the JVM's trust store
#     ca_path: ""
#     # size of a request before compression; a larger row is sent alone
#     max_request_bytes: 3MiB
#     # bytes of the requests that are sent but not answered yet; one request may always be in flight
#     max_in_flight_bytes: 12MiB
#     # a request without an answer is sent again after this time, so the backend may get its rows twice
#     timeout: 30s
#   flight:
#     # the Flight server, such as grpc://host:9401
#     endpoint: ""
#     # file with a bearer token; read again when it changes
#     token_file: ""
#     # whether the backend uses TLS; by default if its endpoint begins with grpc+tls://; the node's section tls does
#     # not apply to outputs
#     tls: ""
#     # PEM file with the output's client certificate
#     cert_path: ""
#     # PEM file with the private key of flight.cert_path
#     key_path: ""
#     # PEM file with the CAs that sign the certificate of the backend; by default the JVM's trust store
#     ca_path: ""
#     # per_batch: the Flight server answers each batch with a PutResult that has the batch id; per_stream: the Flight
#     # server sends no PutResult, and its final OK acknowledges the whole stream
#     acknowledge: per_batch
#     # with per_stream: batches after which a stream is closed
#     stream_batches: 256
#     # bytes that are sent but not answered yet
#     max_in_flight_bytes: 32MiB
#     # lz4: Arrow's LZ4_FRAME; none: for servers without Arrow's codecs
#     compression: lz4
#   # the signals that the output gets
#   signals: [logs, traces, metrics]
#   # the tenants whose rows the output gets; by default all
#   tenants: ""
#   select:
#     # leaves out log records with a lower severity; a record without a severity number is judged by its severity text,
#     # and is sent if that names no known level
#     min_severity: ""
#     # leaves out the rows of all other services, such as [checkout, "pay*"]; * stands for any text; a row without
#     # service.name has the empty name
#     services: ""
#     # leaves out a row if any of its own attributes has one of these values, such as {url.path: [/healthz],
#     # http.response.status_code: [200]}; the attributes of its resource and scope do not count; keys and values are
#     # those after normalisation; the whole value must be equal, and * is no wildcard; 200 matches the number and the
#     # text
#     exclude: {}
#     where:
#       # leaves out the rows of logs that do not meet this condition in SQL; it sees the rows as they are stored
#       logs: ""
#       # leaves out the rows of traces that do not meet this condition in SQL; it sees the rows as they are stored
#       traces: ""
#       # leaves out the rows of metrics that do not meet this condition in SQL; it sees the rows as they are stored
#       metrics: ""
#     # share of traces to send, with their spans and log records, regardless of severity or status; metrics, and log
#     # records without a trace id, are not sampled; spans get a threshold in their tracestate, so a backend can scale
#     # its counts; with select.keep_traces, it applies to the remaining traces and defaults to 0
#     sample: 1.0
#     # how select.sample chooses; hash: by a hash of the whole trace id, which keeps the share right after sampling by
#     # an SDK or a Collector; trace_id: by the last 7 bytes of the id, which chooses the same traces as OpenTelemetry's
#     # consistent probability samplers
#     sample_by: hash
#     keep_traces:
#       # tail sampling: a trace is sent whole if one of its spans meets this condition in SQL
#       spans: ""
#       # tail sampling: a trace is sent whole if one of its log records meets this condition in SQL
#       logs: ""
#       # how long rows wait in the WAL for the tail sampling decision
#       wait: 30s
#       # at most this many traces a minute are kept for each service on each node; select.sample applies to the rest
#       per_minute: ""
#     drop_traces:
#       # all spans and logs of a trace are left out if one of its spans meets this condition in SQL, unless
#       # select.keep_traces keeps the trace
#       spans: ""
#       # like select.drop_traces.spans, but the condition applies to log records
#       logs: ""
#       # takes the place of select.keep_traces.wait in an output without select.keep_traces
#       wait: 30s
#     # rate limit: each node sends only the first per_minute rows of each group in a minute, such as [{signal: logs,
#     # by: [service_name, log_pattern(body)], per_minute: 100}]; an entry may have a where
#     cap: ""
#     # attributes that the output removes from logs and spans, and from their resources, scopes, events and links, such
#     # as [log.file.path, "process.*"]; keys are those after normalisation; conditions still see the attributes
#     omit: ""
#   # only with otlp: the rows that one process sends to the backend in a second, including retries, redrives and
#   # backfills; further rows wait in the WAL; by default there is no limit
#   max_rows_per_second: ""
#   # backpressure: the WAL keeps what the output has not sent, and requests are throttled when it is full; gap: the
#   # output skips batches and records which
#   on_lag: backpressure
#   # with on_lag: gap, bytes of the WAL that the output may lag behind; by default a quarter of
#   # processing.wal.max_bytes
#   max_lag_bytes: ""

derive:
  # time between two points of a derived series; read again when the file changes
  #interval: 15s
  # whether a derived point counts all rows of its series, or only those since the previous point; read again when the
  # file changes
  #temporality: cumulative
  # cardinality limit for derived series, shared fairly by tenants and services; further rows count in series with
  # otel.metric.overflow=true; read again when the file changes
  #max_series: 20000
  # derives traces.span.metrics.calls and traces.span.metrics.duration from all spans; {} turns it on, {by:
  # [http.route]} adds attributes, columns or expressions, and {adjusted: true} weighs sampled spans; read again when
  # the file changes
  #spans: ""
  # counts the rows that meet a condition, such as [{name: log.errors, signal: logs, where: "severity >= 17", by:
  # [exception.type]}]; read again when the file changes
  #counts: []

handoff:
  # whether batches go to storage; with false, the node uses neither local nor remote storage, and sends rows only to
  # the outputs
  #enabled: true
  flight:
    # the Flight server that gets the batches, such as grpc://host:9401; a new server also gets the batches that still
    # wait; by default the storage inside this process; required for role ingest, unless handoff.enabled is false
    #endpoint: ""
    # several Flight servers instead of one, which share the batches, such as [grpc://a:9401, name=grpc://b:9401]
    #endpoints: []
    # tenant: each tenant goes to one of handoff.flight.endpoints; node: all batches of this node go to one of them,
    # chosen by the number at the end of node.id, and they must be storage nodes of one lake
    #spread: tenant
    # file with the token that the Flight servers ask for
    #token_file: ""
    # whether the Flight servers use TLS, as with grpc+tls://host:9401; by default as tls.enabled
    #tls: ""
    # PEM file with the certificate that this node presents as a client; it can replace the token; without a token, by
    # default tls.cert_path
    #cert_path: ""
    # PEM file with the private key of handoff.flight.cert_path
    #key_path: ""
    # PEM file with the CAs that sign the certificates of the Flight servers; by default tls.ca_path
    #ca_path: ""
    # per_batch: the Flight server answers each batch with a PutResult that has the batch id; per_stream: the Flight
    # server sends no PutResult, and its final OK acknowledges the whole stream
    #acknowledge: per_batch
    # with per_stream: batches after which a stream is closed
    #stream_batches: 256
    # bytes that are sent but not answered yet, for all Flight servers together
    #max_in_flight_bytes: 32MiB
    # lz4: Arrow's LZ4_FRAME; none: for servers without Arrow's codecs
    #compression: lz4
    # a rejected batch is sent again for this long, with backoff; then it waits for `openwit deadletter redrive`
    #give_up_after: 1d

storage_node:
  flight:
    # address and port where storage accepts batches; port 0 picks a free port
    #bind_addr: 127.0.0.1:9401
  # tokens file with the tokens of the ingest nodes; read again when it changes
  #tokens_file: ""
  tls:
    # whether the Flight port of storage uses TLS; by default as tls.enabled
    #enabled: ""
    # PEM file with the certificate of the Flight port of storage and its chain; read again when it changes; by default
    # tls.cert_path
    #cert_path: ""
    # PEM file with the private key of storage_node.tls.cert_path; read again when it changes
    #key_path: ""
    # PEM file with the CAs of client certificates; read again when it changes; such a certificate counts as a token
    #client_ca_path: ""
  retention:
    # days for which storage keeps rows, by the time of the newest row in their batch; older rows are also rejected when
    # they arrive, so set it on gateways too; 0 keeps all rows until the volume is full
    #days: 0
    # largest size of the Parquet files of storage; beyond it the tenants that hold more than an equal share lose their
    # oldest days, but never yesterday and today; not allowed with a lake; by default there is no limit
    #max_bytes: ""
    # overrides storage_node.retention.days for logs, traces or metrics, such as {traces: {days: 7}}; 0 keeps the
    # signal's rows at any age; set it on gateways too
    #signals: {}
    # overrides the general days, also those of signals, for single tenants, such as {acme: {days: 90, max_bytes:
    # 50GiB}}; 0 keeps the tenant's rows at any age; set it on gateways too
    #tenants: {}
  parquet:
    # seconds after which a staging file is closed and queued for conversion to Parquet, which takes longer under load;
    # SQL sees its rows before that
    #flush_seconds: 30
    # rows at which a staging file is closed earlier
    #flush_rows: 250000
  sql:
    # memory for queries; what does not fit is spilled to the disk; by default a quarter of memory.max_memory_gb, 192 to
    # 512 MiB
    #memory_bytes: ""
    # threads for queries
    #threads: 2
    # seconds after which a query is stopped
    #timeout_seconds: 60
    # rows that one query may return
    #max_rows: 1000000

object_store:
  # address of a store with the API of S3, such as http://127.0.0.1:8333; by default that of AWS
  #endpoint: ""
  # region of the buckets; by default us-east-1 with an endpoint, and otherwise as the AWS SDK finds it
  #region: ""
  # whether requests name the bucket in their path and not in their host, as most stores outside AWS need
  #path_style: false
  # file with the profile [default] in AWS's format for credentials; read again when it changes; by default the usual
  # sources of the AWS SDK, such as its variables or the role of the pod
  #credentials_file: ""

lake:
  # s3://BUCKET/PATH or file:///PATH; with it, storage keeps its rows in Iceberg tables there, and not on its own disk
  #warehouse: ""
  # namespace of the tables logs, traces and metrics
  #namespace: openwit
  # seconds between two commits to a table; other engines see rows only after their commit
  #commit_seconds: 60
  # local disk cache for the lake files that queries read; a query that needs more fails
  #query_cache_bytes: 4GiB
  # internal: the node that commits merges files, expires snapshots and deletes orphans; external: a catalog or another
  # engine does that, and the node only drops old days
  #maintenance: internal
  # HOST or HOST:PORT at which the queries of other storage nodes reach this one; by default the host of
  # storage_node.flight.bind_addr, and for 0.0.0.0 that of networking.advertise_address or else the address of the
  # machine's name
  #advertise_address: ""
  catalog:
    # address of an Iceberg REST catalog; by default the JDBC catalog openwit in the Postgres of the nodes
    #uri: ""
    # settings of Iceberg's REST client, such as warehouse, credential or token; their values are never shown
    #properties: {}

control_plane:
  monitoring:
    # seconds between two checks of the nodes' load by the control plane
    #interval_seconds: 5
    thresholds:
      # waiting requests at which a node gets the alarm node-busy; 0 for no limit
      #queue_depth_warning: 1000
      # waiting requests at which an ingest node gets no new work, until it has half as many; 0 for no limit
      #queue_depth_critical: 10000
      # an ingest node gets no new work once its buffer, WAL or disk is this many percent full, until usage falls by 15
      # points
      #memory_usage_percent: 85

networking:
  gossip:
    # address on which this node talks to the others, over UDP; by default 127.0.0.1:7946 with seeds; with neither key,
    # the node joins no cluster
    #listen_addr: ""
    # nodes through which a new node joins the cluster, such as [n1.example:7946, n2.example:7946]; all addresses of a
    # name are asked
    #seeds: []
    # file with the secret that all nodes share; read again when it changes; required unless
    # networking.gossip.listen_addr is on loopback or security.allow_unauthenticated is true
    #secret_file: ""
    # a node compares its tokens, rules, topics and outputs only with the nodes that have the same value, such as edge;
    # set it on nodes that differ on purpose
    #config_group: ""
  # HOST or HOST:PORT at which the other nodes reach this one; required if networking.gossip.listen_addr is 0.0.0.0
  #advertise_address: ""

metastore:
  postgres:
    # postgresql://user:password@host:port/db, libpq's name=value pairs, or a JDBC URL; required for the roles ingest
    # and control
    #connection_string: ""
    # file with the password, if the connection string has none; read again for each new connection
    #password_file: ""
    # maximum connections to Postgres
    #max_connections: 4
    # whether to run an embedded Postgres in node.data_dir/postgres; only for role standalone, where it is the default
    # without a connection string
    #embedded: ""
  retention:
    # days for which Postgres keeps each batch after its arrival; if nodes share a Postgres, the smallest value applies
    #days: 30
    # bytes of the table of batches in Postgres; beyond it the oldest days are dropped early; if nodes share a Postgres,
    # the smallest value applies; by default a twentieth of the node's volume, but an external Postgres then always
    # keeps today and yesterday
    #max_bytes: ""

memory:
  # GiB of memory that the process may take; the heap, the number of processors in use and the limits that are not set
  # are chosen to fit; by default the limit of the container, or else 1, or 2 with storage inside, and more if many
  # outputs need it
  #max_memory_gb: ""

security:
  authentication:
    # whether clients need a token
    #enabled: false
    # header that may hold the token, besides Authorization: Bearer
    #token_header: X-Auth-Token
    # file with the SHA-256 hashes of the clients' tokens and the quotas of tenants; read again when it changes
    #tokens_file: ""
  # header that may name the tenant, besides X-OpenWit-Tenant and X-Scope-OrgID; by default none
  #tenant_header: ""
  # whether ports without authentication may listen on addresses other than loopback
  #allow_unauthenticated: false

admin:
  # address to listen on for /metrics, /health and /api
  #bind: 127.0.0.1
  # port of the admin address; 0 picks a free port
  #port: 9600
  # with authentication: file with the token of operators, who may drain nodes and see the data of all tenants; read
  # again when it changes
  #token_file: ""
  # host names, without a port, that browsers may use for the admin address without TLS, besides IP addresses, localhost
  # and node.id; other programs may use any name
  #allowed_hosts: []
  tls:
    # whether the admin address uses TLS; by default as tls.enabled
    #enabled: ""
    # PEM file with the certificate of the admin address and its chain; read again when it changes; by default
    # tls.cert_path
    #cert_path: ""
    # PEM file with the private key of admin.tls.cert_path; read again when it changes
    #key_path: ""
    # PEM file with the CAs of client certificates; read again when it changes; a certificate whose common name is a
    # tenant counts as its token
    #client_ca_path: ""
  probes:
    # whether a separate port answers /health/live and /health/ready, even during startup: in plain HTTP, without a
    # token or details
    #enabled: false
    # address to listen on for probes
    #bind: 0.0.0.0
    # port for probes; 0 picks a free port
    #port: 9601

observability:
  # how the node writes its log on standard error: text, or json for one object a line
  #log_format: text
  # the lowest level in the log: error, warn, info or debug; the option --verbose sets debug
  #log_level: info
  prometheus:
    # whether /metrics is served
    #enabled: true
    # file with the token that /metrics asks for, as Authorization: Bearer; read again when it changes; without it
    # /metrics needs no token, but sums the tenants if authentication is on
    #token_file: ""
    # whether a scrape without the token of observability.prometheus.token_file gets 401; with false it gets the same
    # page as if that file were not set
    #require_token: true
  tracing:
    # where the node's own spans are sent by OTLP/HTTP, such as http://127.0.0.1:4318; by default nowhere
    #endpoint: ""
    # share of the requests that are traced, each with its batches; a client's traceparent does not change it. Without
    # it, every request is traced, up to 5 a second after a burst of 1,000
    #sampling_ratio: ""
    # file with a bearer token for the tracing endpoint; read again when it changes
    #token_file: ""
    # PEM file with the CAs that sign the certificate of the tracing endpoint; read again when it changes; by default
    # the JVM's trust store
    #ca_path: ""

shutdown:
  # milliseconds for which a stopping node says that it is not ready but still takes requests, so that load balancers
  # can remove it first
  #delay_ms: 0
  # milliseconds after shutdown.delay_ms for a stopping node to answer requests in flight and deliver its backlog;
  # closing the files may take 5 s more
  #timeout_ms: 20000
  # a stopping node gives up on storage, an output, Postgres or an ingest node that makes no progress for this many
  # milliseconds, but still awaits the answers to OTLP requests in flight; the next start continues from the WAL
  #stall_ms: 3000
