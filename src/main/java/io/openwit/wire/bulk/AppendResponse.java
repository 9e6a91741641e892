package io.openwit.wire.bulk;

import static com.google.protobuf.WireFormat.WIRETYPE_FIXED64;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.openwit.base.model.FingerprintKey;
import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Accepted;
import io.openwit.base.model.Outcome.Refusal;
import io.openwit.base.model.Outcome.Rejected;
import io.openwit.base.model.Outcome.Throttled;
import io.openwit.base.model.Outcome.Unavailable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/// What the ingest node sends: first its name and key, then a response to each request, as `bulk.proto` says.
sealed interface AppendResponse {
    record Hello(NodeId node, FingerprintKey key) implements AppendResponse {}

    record Answer(Outcome outcome) implements AppendResponse {}

    /// The answer to a question.
    ///
    /// @param mask an encoded [io.openwit.base.model.RowMask]
    record Recognised(ByteBuffer mask) implements AppendResponse {}

    /// Longer texts are cut, so that a response stays a small message.
    int MAX_TEXT_CHARS = 4096;

    // The numbers in `bulk.proto`: of each kind of response, and then of its fields.
    int HELLO = 1;
    int HELLO_NODE = 1;
    int HELLO_KEY_HIGH = 2;
    int HELLO_KEY_LOW = 3;

    int ACCEPTED = 2;
    int ACCEPTED_ROWS = 1;
    int ACCEPTED_DUPLICATES = 2;
    int ACCEPTED_REJECTED = 3;
    int ACCEPTED_NOTICE = 4;

    int REJECTED = 3;
    int REJECTED_REFUSAL = 1;
    int REJECTED_DETAIL = 2;

    int THROTTLED = 4;
    int THROTTLED_OVER_QUOTA = 1;
    int THROTTLED_RETRY_AFTER_NANOS = 2;
    int THROTTLED_DETAIL = 3;

    int UNAVAILABLE = 5;
    int UNAVAILABLE_DETAIL = 1;

    int RECOGNISED = 6;
    int RECOGNISED_MASK = 1;

    static byte[] encode(AppendResponse response) {
        try {
            ByteArrayOutputStream answer = new ByteArrayOutputStream();
            CodedOutputStream out = CodedOutputStream.newInstance(answer);
            int field = write(response, out);
            out.flush();
            byte[] message = new byte[CodedOutputStream.computeByteArraySize(field, answer.toByteArray())];
            CodedOutputStream.newInstance(message).writeByteArray(field, answer.toByteArray());
            return message;
        } catch (IOException e) {
            throw new UncheckedIOException("an array cannot fail", e);
        }
    }

    /// @return the number of the field that holds such an answer
    private static int write(AppendResponse response, CodedOutputStream out) throws IOException {
        return switch (response) {
            case Hello(NodeId node, FingerprintKey key) -> {
                out.writeString(HELLO_NODE, node.value());
                out.writeFixed64(HELLO_KEY_HIGH, key.high());
                out.writeFixed64(HELLO_KEY_LOW, key.low());
                yield HELLO;
            }
            case Answer(Accepted(long rows, long duplicates, long rejected, String reason)) -> {
                out.writeUInt64(ACCEPTED_ROWS, rows);
                out.writeUInt64(ACCEPTED_DUPLICATES, duplicates);
                out.writeUInt64(ACCEPTED_REJECTED, rejected);
                out.writeString(ACCEPTED_NOTICE, cut(reason));
                yield ACCEPTED;
            }
            case Answer(Rejected(Refusal refusal, String detail)) -> {
                out.writeEnum(REJECTED_REFUSAL, number(refusal));
                out.writeString(REJECTED_DETAIL, cut(detail));
                yield REJECTED;
            }
            case Answer(Throttled(boolean overQuota, Duration retryAfter, String detail)) -> {
                out.writeBool(THROTTLED_OVER_QUOTA, overQuota);
                out.writeUInt64(THROTTLED_RETRY_AFTER_NANOS, retryAfter.toNanos());
                out.writeString(THROTTLED_DETAIL, cut(detail));
                yield THROTTLED;
            }
            case Answer(Unavailable(String detail, _)) -> {
                out.writeString(UNAVAILABLE_DETAIL, cut(detail));
                yield UNAVAILABLE;
            }
            case Recognised(ByteBuffer mask) -> {
                out.writeByteBuffer(RECOGNISED_MASK, mask.slice());
                yield RECOGNISED;
            }
        };
    }

    /// @throws MalformedBatchException the bytes are no response, or one of an unknown kind
    static AppendResponse decode(byte[] message) throws MalformedBatchException {
        AppendResponse response = null;
        try {
            CodedInputStream in = CodedInputStream.newInstance(message);
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag) {
                    case HELLO << 3 | WIRETYPE_LENGTH_DELIMITED -> response = hello(nested(in));
                    case ACCEPTED << 3 | WIRETYPE_LENGTH_DELIMITED -> response = new Answer(accepted(nested(in)));
                    case REJECTED << 3 | WIRETYPE_LENGTH_DELIMITED -> response = new Answer(rejected(nested(in)));
                    case THROTTLED << 3 | WIRETYPE_LENGTH_DELIMITED -> response = new Answer(throttled(nested(in)));
                    case UNAVAILABLE << 3 | WIRETYPE_LENGTH_DELIMITED -> response = new Answer(unavailable(nested(in)));
                    case RECOGNISED << 3 | WIRETYPE_LENGTH_DELIMITED -> response = recognised(nested(in));
                    default -> in.skipField(tag);
                }
            }
        } catch (IOException | IllegalArgumentException | ArithmeticException e) {
            throw new MalformedBatchException("bulk response: " + e.getMessage(), e);
        }
        if (response == null) {
            throw new MalformedBatchException("bulk response of an unknown kind");
        }
        return response;
    }

    private static CodedInputStream nested(CodedInputStream in) throws IOException {
        return CodedInputStream.newInstance(in.readByteArray());
    }

    private static Hello hello(CodedInputStream in) throws IOException {
        String node = "";
        long high = 0;
        long low = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case HELLO_NODE << 3 | WIRETYPE_LENGTH_DELIMITED -> node = in.readString();
                case HELLO_KEY_HIGH << 3 | WIRETYPE_FIXED64 -> high = in.readFixed64();
                case HELLO_KEY_LOW << 3 | WIRETYPE_FIXED64 -> low = in.readFixed64();
                default -> in.skipField(tag);
            }
        }
        return new Hello(new NodeId(node), new FingerprintKey(high, low));
    }

    private static Accepted accepted(CodedInputStream in) throws IOException {
        long rows = 0;
        long duplicates = 0;
        long rejected = 0;
        String reason = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case ACCEPTED_ROWS << 3 | WIRETYPE_VARINT -> rows = in.readUInt64();
                case ACCEPTED_DUPLICATES << 3 | WIRETYPE_VARINT -> duplicates = in.readUInt64();
                case ACCEPTED_REJECTED << 3 | WIRETYPE_VARINT -> rejected = in.readUInt64();
                case ACCEPTED_NOTICE << 3 | WIRETYPE_LENGTH_DELIMITED -> reason = in.readString();
                default -> in.skipField(tag);
            }
        }
        return new Accepted(rows, duplicates, rejected, reason);
    }

    private static Rejected rejected(CodedInputStream in) throws IOException, MalformedBatchException {
        long refusal = 0;
        String detail = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case REJECTED_REFUSAL << 3 | WIRETYPE_VARINT -> refusal = in.readUInt64();
                case REJECTED_DETAIL << 3 | WIRETYPE_LENGTH_DELIMITED -> detail = in.readString();
                default -> in.skipField(tag);
            }
        }
        return new Rejected(refusal(refusal), detail);
    }

    private static Throttled throttled(CodedInputStream in) throws IOException {
        boolean overQuota = false;
        long nanos = 0;
        String detail = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case THROTTLED_OVER_QUOTA << 3 | WIRETYPE_VARINT -> overQuota = in.readBool();
                case THROTTLED_RETRY_AFTER_NANOS << 3 | WIRETYPE_VARINT -> nanos = in.readUInt64();
                case THROTTLED_DETAIL << 3 | WIRETYPE_LENGTH_DELIMITED -> detail = in.readString();
                default -> in.skipField(tag);
            }
        }
        return new Throttled(overQuota, Duration.ofNanos(nanos), detail);
    }

    private static Unavailable unavailable(CodedInputStream in) throws IOException {
        String detail = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case UNAVAILABLE_DETAIL << 3 | WIRETYPE_LENGTH_DELIMITED -> detail = in.readString();
                default -> in.skipField(tag);
            }
        }
        return new Unavailable(detail);
    }

    private static Recognised recognised(CodedInputStream in) throws IOException {
        ByteBuffer mask = ByteBuffer.allocate(0);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case RECOGNISED_MASK << 3 | WIRETYPE_LENGTH_DELIMITED -> mask = in.readByteBuffer();
                default -> in.skipField(tag);
            }
        }
        return new Recognised(mask);
    }

    private static int number(Refusal refusal) {
        return switch (refusal) {
            case MALFORMED -> 1;
            case UNAUTHENTICATED -> 2;
            case FORBIDDEN -> 3;
            case TOO_LARGE -> 4;
        };
    }

    private static Refusal refusal(long number) throws MalformedBatchException {
        for (Refusal refusal : Refusal.values()) {
            if (number(refusal) == number) {
                return refusal;
            }
        }
        throw new MalformedBatchException("bulk response: unknown refusal " + number);
    }

    private static String cut(String text) {
        return text.length() <= MAX_TEXT_CHARS ? text : text.substring(0, MAX_TEXT_CHARS);
    }
}
