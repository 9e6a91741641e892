/// The limits and the operator's rules that the decoder applies to rows.
///
/// 1. [ReaderLimits] limits the content of a row.
/// 2. [RowRules] holds a tenant's [Normalisation] and [RowSchema]. [AttributeKeyRules] derives a [AttributeKeyRule] for
///    each attribute key from them, and [TypeConversions] converts values to the declared types.
/// 3. [SecretKeyRules] decides which values are dropped or hashed. [RedactedJson] removes them from texts, and
///    [DamagedProtobufRedactor] from requests that cannot be read. [TextHashes] computes the hashes.
///    [LenientJsonScanner] tells the members of JSON in a text from prose.
/// 4. [SeenKeys] counts the keys and types that rows have had.
@NullMarked
package io.openwit.wire.rules;

import org.jspecify.annotations.NullMarked;
