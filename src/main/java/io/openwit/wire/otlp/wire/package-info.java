/// Reads and writes the two encodings of OTLP, protobuf and JSON, field by field. It knows no rows or columns.
///
/// 1. [Wire] reads protobuf in place, and [ByteSink] writes it.
/// 2. [Tags] names the fields for the decoder. [OtlpMessages] is the table of OTLP's messages; [WireCheck] checks bytes
///    against it, and notes [UnknownFields].
/// 3. [JsonText] reads JSON token by token, with [JsonMembers] and [JsonNumber].
/// 4. [MalformedRequestException] reports bytes that are not OTLP.
@NullMarked
package io.openwit.wire.otlp.wire;

import org.jspecify.annotations.NullMarked;
