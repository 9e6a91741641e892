package io.openwit.cli.load;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import com.google.protobuf.Any;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Duration;
import com.google.rpc.RetryInfo;
import java.io.IOException;

/// Reads what an OTLP server answers in protobuf: export responses and `google.rpc.Status`. Unknown fields are skipped.
final class AnswerReader {
    /// The rows that the server rejected, and why.
    record PartialSuccess(long rejected, String message) {}

    /// @param retryDelayNanos of the first RetryInfo; -1 if there is none
    record Status(String message, long retryDelayNanos) {}

    private static final int FIRST_MESSAGE = 1 << 3 | WIRETYPE_LENGTH_DELIMITED;
    private static final int FIRST_NUMBER = 1 << 3 | WIRETYPE_VARINT;
    private static final int SECOND_TEXT = 2 << 3 | WIRETYPE_LENGTH_DELIMITED;

    private AnswerReader() {}

    /// Reads an export response. Those of the three signals have the same field numbers:
    /// `{ partial_success = 1 { rejected = 1, error_message = 2 } }`.
    ///
    /// @throws IOException the bytes are not an export response
    static PartialSuccess exportResponse(byte[] bytes) throws IOException {
        PartialSuccess partial = new PartialSuccess(0, "");
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == FIRST_MESSAGE) {
                partial = partialSuccess(CodedInputStream.newInstance(in.readByteArray()));
            } else {
                in.skipField(tag);
            }
        }
        return partial;
    }

    private static PartialSuccess partialSuccess(CodedInputStream in) throws IOException {
        long rejected = 0;
        String message = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case FIRST_NUMBER -> rejected = in.readInt64();
                case SECOND_TEXT -> message = in.readString();
                default -> in.skipField(tag);
            }
        }
        return new PartialSuccess(rejected, message);
    }

    /// @throws IOException the bytes are not a status, or its delay is out of bounds
    static Status status(byte[] bytes) throws IOException {
        com.google.rpc.Status status = com.google.rpc.Status.parseFrom(bytes);
        for (Any detail : status.getDetailsList()) {
            if (detail.is(RetryInfo.class)) {
                return new Status(status.getMessage(), nanos(detail.unpack(RetryInfo.class).getRetryDelay()));
            }
        }
        return new Status(status.getMessage(), -1);
    }

    private static long nanos(Duration delay) throws IOException {
        long seconds = delay.getSeconds();
        int nanos = delay.getNanos();
        if (seconds < 0 || seconds > Integer.MAX_VALUE || nanos < 0 || nanos >= 1_000_000_000) {
            throw new IOException("RetryInfo has a delay out of bounds: " + seconds + " s " + nanos + " ns");
        }
        return seconds * 1_000_000_000 + nanos;
    }
}
