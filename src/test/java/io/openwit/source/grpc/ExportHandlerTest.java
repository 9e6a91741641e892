package io.openwit.source.grpc;

import static io.openwit.source.DoorFixture.MAX_REQUEST_BYTES;
import static io.openwit.source.DoorFixture.TOKEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.openwit.gateway.access.Authentication;
import io.openwit.gateway.access.Peer;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Signal;
import io.openwit.source.DoorFixture;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests sequences whose timing no real client can control.
class ExportHandlerTest {
    private final DoorFixture behind = new DoorFixture();

    @AfterEach
    void close() {
        behind.close();
    }

    /// A call, seen from its connection.
    private static final class Call extends ServerCall<InputStream, byte[]> {
        private Status status = Status.OK;

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(byte[] message) {}

        @Override
        public void close(Status status, Metadata trailers) {
            this.status = status;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<InputStream, byte[]> getMethodDescriptor() {
            throw new UnsupportedOperationException("nobody asks");
        }
    }

    /// The client starts to send a second message while the first one is being decompressed, and the connection's
    /// thread refuses the call.
    @Test
    void aCallThatIsRefusedWhileItsBodyIsFilledCostsNoMemoryForGood() throws Exception {
        Call call = new Call();
        ServerCall.Listener<InputStream> listener = start(call);
        listener.onMessage(new ByteArrayInputStream(new byte[MAX_REQUEST_BYTES]) {
            @Override
            public synchronized int read(byte[] to, int offset, int length) {
                if (pos > MAX_REQUEST_BYTES / 2 && call.status.isOk()) {
                    CompletableFuture.runAsync(((Reception.Excess) listener)::tooMuchAtOnce).join();
                }
                return super.read(to, offset, Math.min(length, 1 << 14));
            }
        });
        listener.onComplete();

        assertThat(call.status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(behind.telemetry.metrics().memoryPermitsBytes.labelValues("used").get()).isZero();
        assertThat(behind.gateway.idle()).isTrue();
    }

    /// The listener runs on the connection's thread, which serves other calls meanwhile.
    @Test
    void aCallWaitsWithoutAThreadAndKeepsItsBodyUntilItsOutcomeAlsoIfItIsCancelled() throws Exception {
        CompletableFuture<Outcome> disk = new CompletableFuture<>();
        behind.node = _ -> disk.join();
        ServerCall.Listener<InputStream> listener = start(new Call());
        try {
            listener.onMessage(new ByteArrayInputStream(DoorFixture.request(Signal.LOGS, 1)));
            listener.onHalfClose();
            listener.onCancel();

            assertThat(behind.gateway.waiting()).isOne();
        } finally {
            disk.complete(new Accepted(1, 0, 0, ""));
        }
        await().until(behind.gateway::idle);
    }

    private ServerCall.Listener<InputStream> start(Call call) throws Exception {
        var known = (Authentication.Known) behind.gateway.authenticate(
                new Peer(
                        OtlpGrpcServer.SOURCE,
                        "127.0.0.1:1",
                        Optional.empty(),
                        name -> name.equals("authorization") ? "Bearer " + TOKEN : null),
                Signal.LOGS);
        GrpcExportHandler handler =
                new GrpcExportHandler(behind.gateway, Signal.LOGS, MAX_REQUEST_BYTES,
                        new Failures("grpc", behind.telemetry.metrics()));
        return new Reception.Factory(MAX_REQUEST_BYTES, MAX_REQUEST_BYTES)
                .newServerStreamTracer("Export", new Metadata())
                .filterContext(Context.current())
                .withValue(AuthenticationInterceptor.CALLER, known.caller())
                .call(() -> handler.startCall(call, new Metadata()));
    }
}
