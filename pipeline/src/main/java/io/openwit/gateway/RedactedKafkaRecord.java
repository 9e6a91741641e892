package io.openwit.gateway;

import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpTags;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.BinaryBodyDetector;
import io.openwit.otlp.answer.EmptyRequestExplainer;
import io.openwit.otlp.decode.RejectedRowCopier;
import io.openwit.otlp.json.OtlpJsonTranscoder;
import io.openwit.rules.AttributeDropAndHashRules;
import io.openwit.rules.DamagedProtobufRedactor;
import io.openwit.rules.RowRules;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.xerial.snappy.Snappy;

/// The value of a rejected Kafka record without the secrets of the operator's rules.
///
/// A record is often rejected because its topic is configured for another format or signal, so only its content tells
/// what it is.
///
/// @param value empty if it exceeds [#MAX_BYTES], [#MAX_CONTENT_BYTES] or [#MAX_LAYERS], or cannot be searched
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RedactedKafkaRecord(RequestEncoding encoding, byte[] value) {
    /// Longest redacted value. Hashes can be longer than the values that they replace.
    static final int MAX_BYTES = 16 << 20;

    /// A compressed value with more content is not kept, because it cannot be searched within bounded memory.
    private static final int MAX_CONTENT_BYTES = 4 << 20;

    // As at the sources, which take no value with more layers of compression or a larger window of zstd.
    private static final int MAX_LAYERS = 3;
    private static final int MAX_WINDOW_LOG = 23;

    private static final int PIECE_BYTES = 8 << 10;

    private static final RedactedKafkaRecord LEFT_OUT =
            new RedactedKafkaRecord(RequestEncoding.NDJSON_REDACTED, new byte[0]);

    /// @param isWhole false if the value has more content, which is damaged or needs a larger window
    private record Unpacked(byte[] content, boolean isWhole) {}

    static boolean isNeeded(RowRules rules) {
        return rules.normalisation().hasSecrets() || rules.normalisation().redaction().isOn();
    }

    /// Removes the secrets from a value.
    ///
    /// @param copies its rules are replaced
    /// @param keepsHashes whether the value may have hashes already
    /// @param hasIdHeader whether the record has the header [SchemaRegistryRecord#ID_HEADER]
    /// @return empty if the value can be kept as it is
    static Optional<RedactedKafkaRecord> of(byte[] value, RowRules rules, RejectedRowCopier copies,
            boolean keepsHashes, boolean hasIdHeader) {
        if (!isNeeded(rules)) {
            return Optional.empty();
        }
        byte[] content = value;
        boolean isWhole = true;
        for (int layers = 0; layers <= MAX_LAYERS && content.length <= MAX_CONTENT_BYTES; layers++) {
            Unpacked inner = unpack(content);
            if (inner.content.length == 0) {
                // The rules cannot find secrets in Avro or MessagePack. With this encoding, printable Avro counts as
                // binary too.
                var found = SchemaRegistryRecord.of(ByteBuffer.wrap(content), RequestEncoding.PROTOBUF, hasIdHeader);
                if (found.content() == SchemaRegistryRecord.Content.BINARY
                        || MessagePackRecord.isIn(content, content.length)) {
                    break;
                }
                byte[] payload =
                        found.start() == 0 ? content : Arrays.copyOfRange(content, found.start(), content.length);
                Optional<RedactedKafkaRecord> copy = ofContent(payload, rules, copies, keepsHashes);
                // The value as it was sent may have secrets in the part that was not unpacked.
                return copy.isEmpty() && !isWhole ? Optional.of(LEFT_OUT) : copy;
            }
            content = inner.content;
            isWhole &= inner.isWhole;
        }
        return Optional.of(LEFT_OUT);
    }

    /// The content of a value in gzip or zstd, up to its first damage and to a little more than [#MAX_CONTENT_BYTES].
    /// Empty for any other value.
    private static Unpacked unpack(byte[] value) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        InputStream packed = new ByteArrayInputStream(value);
        boolean isGzip = value.length > 0 && value[0] == (byte) GZIPInputStream.GZIP_MAGIC;
        try (InputStream in = isGzip
                ? new GZIPInputStream(packed)
                : new ZstdInputStreamNoFinalizer(packed).setLongMax(MAX_WINDOW_LOG)) {
            byte[] piece = new byte[PIECE_BYTES];
            int read = in.read(piece);
            while (read >= 0 && content.size() <= MAX_CONTENT_BYTES) {
                content.write(piece, 0, read);
                read = in.read(piece);
            }
            return new Unpacked(content.toByteArray(), true);
        } catch (IOException _) {
            return new Unpacked(content.toByteArray(), false);
        }
    }

    private static Optional<RedactedKafkaRecord> ofContent(
            byte[] value, RowRules rules, RejectedRowCopier copies, boolean keepsHashes) {
        // A schema does not count, because tenant and signal may be unknown or wrong.
        RowRules secrets = new RowRules(Optional.empty(), false, rules.normalisation());
        copies.rules(secrets, keepsHashes);
        byte[] padded = Arrays.copyOf(value, value.length + Bytes.SLACK);
        Optional<byte[]> request = ofProtobuf(padded, value.length, copies).or(() -> ofJson(value, copies));
        if (request.isPresent()) {
            return request.map(copy -> new RedactedKafkaRecord(RequestEncoding.PROTOBUF_REDACTED, copy));
        }
        if (mayBeCompressed(padded, value.length)) {
            return Optional.of(LEFT_OUT);
        }
        // In damaged protobuf, tags and lengths look like letters and digits of the texts beside them.
        if (rules.normalisation().redaction().isOn()
                && IntStream.range(0, value.length).anyMatch(i -> value[i] == OtlpTags.KeyValueTag.VALUE)) {
            return Optional.of(LEFT_OUT);
        }
        copies.rules(secrets.forLines(), keepsHashes);
        byte[] lines =
                copies.text(DamagedProtobufRedactor.withoutSecrets(value, new AttributeDropAndHashRules(secrets)),
                        MAX_BYTES);
        return Arrays.equals(lines, value)
                ? Optional.empty()
                : Optional.of(new RedactedKafkaRecord(RequestEncoding.NDJSON_REDACTED, lines));
    }

    private static Optional<byte[]> ofProtobuf(byte[] body, int length, RejectedRowCopier copies) {
        return new EmptyRequestExplainer()
                .findSignal(body, length)
                .map(signal -> copies.whole(signal, body, length, MAX_BYTES));
    }

    private static Optional<byte[]> ofJson(byte[] text, RejectedRowCopier copies) {
        for (Signal signal : Signal.values()) {
            ByteSink request = new ByteSink(MAX_BYTES);
            try {
                if (new OtlpJsonTranscoder().toProtobuf(signal, text, 0, text.length, request) > 0) {
                    return Optional.of(copies.whole(signal, request.array(), request.length(), MAX_BYTES));
                }
            } catch (MalformedRequestException _) {
                return Optional.empty(); // not a request, so the caller searches it as a text
            }
        }
        return Optional.empty();
    }

    /// Whether a value is neither a text nor damaged protobuf. Raw deflate, brotli and blocks of snappy have no magic
    /// bytes, and a short block of snappy can look like a text.
    private static boolean mayBeCompressed(byte[] padded, int length) {
        if (length == 0 || padded[0] == OtlpTags.RequestTag.RESOURCE_ENTRIES) {
            return false;
        }
        // A text in a charset such as Shift_JIS is noise too, but it has no control characters apart from these.
        boolean hasControls = IntStream.range(0, length)
                .anyMatch(i -> padded[i] >= 0 && padded[i] < ' ' && "\t\n\r\33".indexOf(padded[i]) < 0);
        try {
            return !BinaryBodyDetector.findMagic(padded, 0, length).isEmpty()
                    || (hasControls && !BinaryBodyDetector.findNoise(padded, 0, length, true).isEmpty())
                    || Snappy.isValidCompressedBuffer(padded, 0, length);
        } catch (IOException _) {
            return true;
        }
    }
}
