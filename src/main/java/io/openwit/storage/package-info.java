/// The storage endpoint that ships with OpenWit: it receives Arrow Flight, stores Parquet and answers SQL.
///
/// ```
///  receive      DoPut ─► FlightService ─► BatchCheck ─► Lander ──force──► PutResult
///                                                         │ landing/NNNN.land
///                                                         ▼
///  maintenance  Converter ─► parquet/tenant=T/signal=S/day=D/NNNN.parquet
///                              │ ParquetKeeper: merges small files, drops old days
///                              │ Scrub: reads all files, to find damage
///                              ▼
///  sql          SqlQuery ─► Snapshot ─► views over Parquet files and copies of landed rows
/// ```
///
/// [StorageNode] opens these three parts. They do not use one another: they share the files and the state of the
/// package `files`, and the settings of the package `config`.
@NullMarked
package io.openwit.storage;

import org.jspecify.annotations.NullMarked;
