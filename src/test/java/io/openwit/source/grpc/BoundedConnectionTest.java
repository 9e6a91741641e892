package io.openwit.source.grpc;

import static io.openwit.source.grpc.ExportFramesTest.headers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.ssl.SslHandler;
import io.openwit.source.DoorFixture;
import io.openwit.source.LeftoverLimit;
import io.openwit.source.grpc.OtlpGrpcServer.Limits;
import io.openwit.telemetry.Alarm;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BoundedConnectionTest {
    private static final String OK = "0";
    private static final int PART_BYTES = 16_000;
    private static final byte[] EMPTY_MESSAGE = new byte[ArrivingMessage.PREFIX_BYTES];

    private final DoorFixture behind = new DoorFixture();
    private final List<FrameClient> clients = new ArrayList<>();
    private OtlpGrpcServer server;

    @AfterEach
    void close() throws IOException {
        for (FrameClient client : clients) {
            client.close();
        }
        if (server != null) {
            server.close();
        }
        behind.close();
    }

    @Test
    void atTheLimitAClientWaitsUntilAnIdleConnectionHasLeft() throws Exception {
        start(2);
        FrameClient busy = connect();
        busy.call(headers());
        busy.ping();
        FrameClient idle = connect();
        idle.send(Integer.MAX_VALUE);
        idle.awaitGoAway();
        FrameClient waiting = connect();
        int late = waiting.call(headers());
        waiting.data(late, EMPTY_MESSAGE, true);
        waiting.send(Integer.MAX_VALUE);

        await().until(() -> behind.telemetry.alarms().standing().containsKey(Alarm.GRPC_CONNECTIONS_FULL.label()));
        busy.ping();
        assertThat(busy.hasGoAway()).isFalse();
        assertThat(connections()).isLessThanOrEqualTo(2);
        idle.close();
        assertThat(waiting.end(late)).isEqualTo(OK);

        waiting.close();
        await().until(() -> behind.telemetry.alarms().standing().isEmpty());
    }

    @Test
    void belowTheLimitAnIdleConnectionStays() throws Exception {
        start(2);
        FrameClient idle = connect();
        idle.ping();
        Thread.sleep(100);
        idle.ping();

        assertThat(idle.hasGoAway()).isFalse();
    }

    @Test
    void theOldestOfTooManyConnectionsThatStallWithinAFrameAreClosed() throws Exception {
        start(Limits.USUAL.connections());
        FrameClient idle = connect();
        idle.ping();
        int fitting = LeftoverLimit.DOOR_BYTES / PART_BYTES;
        for (int i = 0; i < fitting * 5 / 4; i++) {
            FrameClient stalled = connect();
            stalled.data(1, new byte[Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE], false);
            stalled.send(PART_BYTES);
        }

        assertThatThrownBy(() -> clients.get(1).end(1)).isInstanceOfAny(EOFException.class, SocketException.class);
        await().atMost(Duration.ofSeconds(30)).until(() -> connections() < fitting * 1.125);
        int stream = idle.call(headers());
        idle.data(stream, EMPTY_MESSAGE, true);
        assertThat(idle.end(stream)).isEqualTo(OK);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withTlsBothAPartOfARecordAndAPartOfAFrameCount(boolean isRecord) throws Exception {
        LeftoverLimit roomForOne = new LeftoverLimit("grpc", LeftoverLimit.DOOR_BYTES / (PART_BYTES * 3 / 2));

        EmbeddedChannel first = stall(isRecord, roomForOne);
        assertThat(first.isOpen()).isTrue();
        EmbeddedChannel second = stall(isRecord, roomForOne);

        assertThat(first.isOpen()).isFalse();
        assertThat(second.isOpen()).isTrue();
    }

    private static EmbeddedChannel stall(boolean isRecord, LeftoverLimit limit) throws Exception {
        Http2ConnectionHandler http2 =
                new Http2ConnectionHandlerBuilder().server(true).frameListener(new Http2FrameAdapter()).build();
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(false);
        EmbeddedChannel channel = new EmbeddedChannel(isRecord ? new SslHandler(engine) : http2);
        channel.freezeTime();
        channel.pipeline().addFirst(new BoundedConnection(channel, http2, null, limit));
        ByteBuf start = isRecord
                ? Unpooled.buffer().writeBytes(new byte[] {0x16, 3, 3, 0x40, 0})
                : Unpooled.buffer()
                        .writeBytes(Http2CodecUtil.connectionPrefaceBuf())
                        .writeBytes(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0x40, 0, 0, 0, 0, 0, 0, 1});
        channel.writeInbound(start.writeZero(PART_BYTES));
        return channel;
    }

    private void start(int maxConnections) throws IOException {
        server = new OtlpGrpcServer(
                new GrpcConfig("127.0.0.1", 0, DoorFixture.MAX_REQUEST_BYTES),
                behind.gateway,
                behind.telemetry,
                behind.virtualThreads,
                List.of(),
                new Limits(Limits.USUAL.patienceNanos(), maxConnections, Duration.ofMillis(20).toNanos()));
        server.start();
    }

    private FrameClient connect() throws IOException {
        clients.add(new FrameClient(server.port()));
        return clients.getLast();
    }

    private double connections() {
        return behind.telemetry.metrics().doorConnections.labelValues("grpc", "open").get();
    }
}
