package io.openwit.door.grpc;

import io.grpc.Drainable;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/// Passes messages through gRPC as raw bytes.
final class RawBytes {
    /// Passes on gRPC's own stream over its buffers. The stream is open only while `onMessage` runs.
    static final Marshaller<InputStream> REQUEST = new Marshaller<>() {
        @Override
        public InputStream stream(InputStream value) {
            return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
            return stream;
        }
    };

    static final Marshaller<byte[]> RESPONSE = new Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
            return new Response(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            throw new UnsupportedOperationException("a server reads no responses");
        }
    };

    private RawBytes() {}

    /// gRPC would copy any other stream through a new array of 8 KiB.
    private static final class Response extends ByteArrayInputStream implements Drainable {
        Response(byte[] bytes) {
            super(bytes);
        }

        @Override
        public int drainTo(OutputStream out) throws IOException {
            return (int) transferTo(out);
        }
    }
}
