/// What all other packages stand on. It uses none of them, but has the types and the metrics that they share.
///
/// | sub-package | has |
/// |---|---|
/// | `model` | the shared types, and `BatchConsumer`, the seam between gateway and ingest node |
/// | `telemetry` | all metrics, spans and alarms |
/// | `process` | threads, the system clocks, the log, exit codes |
/// | `stepper`, `job` | components that work in bounded steps; periodic work, with its retries and its alarm |
/// | `erase` | the erasures of tenants, and the contract of a place that has their data |
/// | `keys`, `reload` | keys of the configuration with their values; files that are read again when they change |
/// | `fairness` | room and turns, divided among tenants |
/// | `disk`, `objects`, `postgres` | files that survive a crash, buckets, the database |
/// | `deadletter` | what was rejected because of its content |
/// | `net`, `tls` | host names, proxies, limits of connections, certificates |
/// | `natives`, `system` | what native code needs from the machine; what only Linux has |
@NullMarked
package io.openwit.base;

import org.jspecify.annotations.NullMarked;
