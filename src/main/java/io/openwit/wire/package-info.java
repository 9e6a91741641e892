/// The forms in which rows travel.
///
/// | sub-package | has |
/// |---|---|
/// | `otlp` | the decoder, which reads OTLP into columns, the writer of OTLP, and OTLP's JSON and answers |
/// | `loglines` | the translation of log lines to OTLP |
/// | `transcode` | what all translations to OTLP share |
/// | `rules`, `redact` | the operator's rules for rows; the search for personal data and secrets |
/// | `condition` | the language of conditions, for rules and outputs |
/// | `encoding` | readers and writers of protobuf and JSON |
/// | `columnar` | the columns, and the sealed batch in Arrow's format |
/// | `flight` | the messages of Arrow Flight |
/// | `gzip` | the native library for gzip |
@NullMarked
package io.openwit.wire;

import org.jspecify.annotations.NullMarked;
