package io.openwit.bulk;

import static com.google.protobuf.WireFormat.WIRETYPE_FIXED64;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.openwit.model.FingerprintKey;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.NodeId;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Refusal;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Outcome.Unavailable;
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
    /// @param mask an encoded [io.openwit.model.RowMask]
    record Recognised(ByteBuffer mask) implements AppendResponse {}

    /// Longer texts are cut, so that a response stays a small message.
    int MAX_TEXT_CHARS = 4096;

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
                out.writeString(1, node.value());
                out.writeFixed64(2, key.high());
                out.writeFixed64(3, key.low());
                yield 1;
            }
            case Answer(Accepted(long rows, long duplicates, long rejected, String reason)) -> {
                out.writeUInt64(1, rows);
                out.writeUInt64(2, duplicates);
                out.writeUInt64(3, rejected);
                out.writeString(4, cut(reason));
                yield 2;
            }
            case Answer(Rejected(Refusal refusal, String detail)) -> {
                out.writeEnum(1, number(refusal));
                out.writeString(2, cut(detail));
                yield 3;
            }
            case Answer(Throttled(boolean overQuota, Duration retryAfter, String detail)) -> {
                out.writeBool(1, overQuota);
                out.writeUInt64(2, retryAfter.toNanos());
                out.writeString(3, cut(detail));
                yield 4;
            }
            case Answer(Unavailable(String detail, _)) -> {
                out.writeString(1, cut(detail));
                yield 5;
            }
            case Recognised(ByteBuffer mask) -> {
                out.writeByteBuffer(1, mask.slice());
                yield 6;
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
                    case 1 << 3 | WIRETYPE_LENGTH_DELIMITED -> response = hello(nested(in));
                    case 2 << 3 | WIRETYPE_LENGTH_DELIMITED -> response = new Answer(accepted(nested(in)));
                    case 3 << 3 | WIRETYPE_LENGTH_DELIMITED -> response = new Answer(rejected(nested(in)));
                    case 4 << 3 | WIRETYPE_LENGTH_DELIMITED -> response = new Answer(throttled(nested(in)));
                    case 5 << 3 | WIRETYPE_LENGTH_DELIMITED -> response = new Answer(unavailable(nested(in)));
                    case 6 << 3 | WIRETYPE_LENGTH_DELIMITED -> response = recognised(nested(in));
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
                case 1 << 3 | WIRETYPE_LENGTH_DELIMITED -> node = in.readString();
                case 2 << 3 | WIRETYPE_FIXED64 -> high = in.readFixed64();
                case 3 << 3 | WIRETYPE_FIXED64 -> low = in.readFixed64();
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
                case 1 << 3 | WIRETYPE_VARINT -> rows = in.readUInt64();
                case 2 << 3 | WIRETYPE_VARINT -> duplicates = in.readUInt64();
                case 3 << 3 | WIRETYPE_VARINT -> rejected = in.readUInt64();
                case 4 << 3 | WIRETYPE_LENGTH_DELIMITED -> reason = in.readString();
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
                case 1 << 3 | WIRETYPE_VARINT -> refusal = in.readUInt64();
                case 2 << 3 | WIRETYPE_LENGTH_DELIMITED -> detail = in.readString();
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
                case 1 << 3 | WIRETYPE_VARINT -> overQuota = in.readBool();
                case 2 << 3 | WIRETYPE_VARINT -> nanos = in.readUInt64();
                case 3 << 3 | WIRETYPE_LENGTH_DELIMITED -> detail = in.readString();
                default -> in.skipField(tag);
            }
        }
        return new Throttled(overQuota, Duration.ofNanos(nanos), detail);
    }

    private static Unavailable unavailable(CodedInputStream in) throws IOException {
        String detail = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case 1 << 3 | WIRETYPE_LENGTH_DELIMITED -> detail = in.readString();
                default -> in.skipField(tag);
            }
        }
        return new Unavailable(detail);
    }

    private static Recognised recognised(CodedInputStream in) throws IOException {
        ByteBuffer mask = ByteBuffer.allocate(0);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case 1 << 3 | WIRETYPE_LENGTH_DELIMITED -> mask = in.readByteBuffer();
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
