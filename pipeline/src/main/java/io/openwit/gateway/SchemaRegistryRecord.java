package io.openwit.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.encoding.OtlpTags.EntryTag;
import io.openwit.encoding.OtlpTags.RequestTag;
import java.nio.ByteBuffer;
import java.util.regex.Pattern;

/// Finds the payload in a Kafka record from a serializer of a Schema Registry, by the record's bytes alone.
///
/// ```
/// 0x00 │ id, 4 bytes │ message indexes, only for protobuf │ payload
/// ```
///
/// The indexes are their count and then each index, all as zigzag varints. A serializer can name the schema in
/// the header [#ID_HEADER] instead. Source: `SchemaId.java` in confluentinc/schema-registry.
///
/// AWS Glue's registry has another prefix, which is recognised but not read: the byte 3, the byte 0 or 5 for the
/// compression, and a UUID. Source: `AWSSchemaRegistryConstants.java` in awslabs/aws-glue-schema-registry.
///
/// A text from a file that `copytruncate` has emptied also begins with NULs. It is left as it is.
///
/// A payload of only printable text counts as text, so `format: text` stores it even if it is Avro.
///
/// @param start where the payload begins, counted from the value's position
public record SchemaRegistryRecord(Content content, int start) {
    public static final String ID_HEADER = "__value_schema_id";

    static final String BINARY_REASON = "the record is from a Schema Registry, and holds Avro or other binary data:"
            + " let its producer write JSON or OTLP";

    private static final String GLUE_REASON = "the record is from the AWS Glue Schema Registry, whose format is not"
            + " read: let its producer write JSON or OTLP without that serializer";

    private static final SchemaRegistryRecord UNCHANGED = new SchemaRegistryRecord(Content.OTHER, 0);
    private static final SchemaRegistryRecord BINARY = new SchemaRegistryRecord(Content.BINARY, 0);

    private static final int ID_PREFIX_BYTES = 5;
    private static final int GLUE_PREFIX_BYTES = 18;
    private static final int SAMPLE_BYTES = 4 << 10;

    /// Beginnings that are far more likely a text than a prefix.
    private static final Pattern TEXT_START = Pattern.compile("""
              \\x00{5}                                        # no schema has the id 0
            | \\x00{1,2} (?=.{0,2}\\p{Alnum}) \\p{Print}{4}   # a word in place of the id
            | \\x00+ \\{ "[\\w@.]+":                          # a JSON object in place of the id
            | (\\x00 \\p{Print}){3}                           # UTF-16
            """, Pattern.COMMENTS);

    /// Invalid UTF-8, an unusual control character, or a NUL within a line.
    private static final Pattern NO_TEXT =
            Pattern.compile("[\\p{Cntrl}\\uFFFD&&[^\\t\\n\\r\\e\\x00]]|[^\\n\\x00]\\x00");

    public enum Content {
        /// JSON, or a value that is not from a registry.
        OTHER,
        OTLP_PROTOBUF,
        BINARY
    }

    /// Where the payload begins, counted from the value's position; 0 if the value has no prefix.
    ///
    /// @param value not empty, and without compression
    /// @throws IllegalArgumentException the payload cannot be read in this encoding; the message says what it is
    public static int payloadStart(ByteBuffer value, RequestEncoding encoding, boolean hasIdHeader) {
        SchemaRegistryRecord found = of(value, encoding, hasIdHeader);
        if (found.content == Content.BINARY) {
            throw new IllegalArgumentException(isFromGlue(value) ? GLUE_REASON : BINARY_REASON);
        }
        if (found.content == Content.OTLP_PROTOBUF && !encoding.isProtobuf()) {
            throw new IllegalArgumentException("the record is from a Schema Registry, and looks like OTLP in protobuf"
                    + " rather than Avro, so it would need format: otlp_proto");
        }
        return found.start;
    }

    static SchemaRegistryRecord of(ByteBuffer value, RequestEncoding encoding, boolean hasIdHeader) {
        if (isFromGlue(value)) {
            return BINARY;
        }
        int start = prefixBytes(value);
        if (start == 0 && !hasIdHeader) {
            return UNCHANGED;
        }
        ByteBuffer payload = value.slice(value.position() + start, value.remaining() - start);
        if (start == 0 ? beginsJson(payload) : isJson(payload)) {
            // In plain text, the bytes before an object can belong to its line, or be a line of their own.
            boolean isText = start > 0 && encoding.isPlainText() && (payload.get(0) <= ' ' || beginsAsText(value))
                    && isText(value);
            return isText ? UNCHANGED : new SchemaRegistryRecord(Content.OTHER, start);
        }
        if (!encoding.isProtobuf() && isText(value)) {
            return UNCHANGED;
        }
        int indexBytes = start == 0 || isRequest(payload, 0) ? 0 : indexBytes(payload);
        if (indexBytes >= 0 && isRequest(payload, indexBytes)) {
            return new SchemaRegistryRecord(Content.OTLP_PROTOBUF, start + indexBytes);
        }
        return beginsAsText(value) ? UNCHANGED : BINARY;
    }

    /// Whether a value that was taken for a text may as well be Avro of printable bytes.
    static boolean mayHavePrefix(ByteBuffer value) {
        return prefixBytes(value) > 0 && !beginsAsText(value);
    }

    private static boolean isFromGlue(ByteBuffer value) {
        int at = value.position();
        return value.remaining() >= GLUE_PREFIX_BYTES && value.get(at) == 3
                && (value.get(at + 1) == 0 || value.get(at + 1) == 5);
    }

    private static int prefixBytes(ByteBuffer value) {
        return value.remaining() >= ID_PREFIX_BYTES && value.get(value.position()) == 0 ? ID_PREFIX_BYTES : 0;
    }

    /// Whether the payload begins with an object, or with an array of objects.
    private static boolean beginsJson(ByteBuffer payload) {
        int first = behindSpace(payload, 0);
        int second = behindSpace(payload, first + 1);
        return second < payload.limit() && switch (payload.get(first)) {
            case '{' -> payload.get(second) == '"' || payload.get(second) == '}';
            case '[' -> payload.get(second) == '{' || payload.get(second) == ']';
            default -> false;
        };
    }

    private static int behindSpace(ByteBuffer text, int from) {
        int at = from;
        while (at < text.limit() && isSpace(text.get(at))) {
            at++;
        }
        return at;
    }

    private static boolean isSpace(byte b) {
        return b == ' ' || b == '\n' || b == '\r' || b == '\t';
    }

    /// Whether the payload is JSON, which may be cut off. If it closes more brackets than it opens, it is the rest of
    /// a text that began within the supposed id.
    private static boolean isJson(ByteBuffer payload) {
        boolean isJson = beginsJson(payload);
        boolean isInString = false;
        int depth = 0;
        for (int at = 0; isJson && at < payload.limit(); at++) {
            byte b = payload.get(at);
            switch (b) {
                case '"' -> isInString = !isInString;
                case '\\' -> at++;
                case '{', '[' -> depth += isInString ? 0 : 1;
                case '}', ']' -> isJson = isInString || --depth >= 0;
                default -> isJson = b < 0 || b >= ' ' || isSpace(b);
            }
        }
        return isJson;
    }

    private static boolean isText(ByteBuffer value) {
        return beginsAsText(value) || !NO_TEXT.matcher(sample(value)).find();
    }

    private static boolean beginsAsText(ByteBuffer value) {
        return TEXT_START.matcher(sample(value)).lookingAt();
    }

    private static CharSequence sample(ByteBuffer value) {
        CharSequence text = UTF_8.decode(value.slice(value.position(), Math.min(value.remaining(), SAMPLE_BYTES)));
        // The limit may have cut the last character.
        return value.remaining() > SAMPLE_BYTES ? text.subSequence(0, text.length() - 1) : text;
    }

    /// The length of the message indexes; negative if the payload does not begin with any.
    private static int indexBytes(ByteBuffer payload) {
        ByteBuffer in = payload.duplicate();
        long zigzagCount = varint(in);
        boolean isValid = zigzagCount % 2 == 0;
        for (long i = 0; isValid && i < zigzagCount / 2; i++) {
            isValid = varint(in) % 2 == 0;
        }
        return isValid ? in.position() : -1;
    }

    /// Whether the rest of the payload has the outline of an OTLP request: only entries, each of which begins with its
    /// resource or its scopes. A request without entries needs message indexes before it.
    private static boolean isRequest(ByteBuffer payload, int from) {
        ByteBuffer in = payload.duplicate().position(from);
        while (in.hasRemaining()) {
            long length = in.get() == RequestTag.RESOURCE_ENTRIES ? varint(in) : -1;
            if (length < 0 || length > in.remaining()) {
                return false;
            }
            if (length > 0 && in.get(in.position()) != EntryTag.ENVELOPE && in.get(in.position()) != EntryTag.CONTENT) {
                return false;
            }
            in.position(in.position() + (int) length);
        }
        return payload.hasRemaining();
    }

    /// Reads a varint of up to five bytes; -1 if there is none.
    private static long varint(ByteBuffer in) {
        long value = 0;
        for (int shift = 0; shift < Integer.SIZE && in.hasRemaining(); shift += 7) {
            byte b = in.get();
            value |= (b & 0x7FL) << shift;
            if (b >= 0) {
                return value;
            }
        }
        return -1;
    }
}
