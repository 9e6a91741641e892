package io.openwit.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.DecompressorRegistry;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.openwit.flight.FlightBatchMetadata;
import io.openwit.flight.FlightMessage;
import io.openwit.flight.FlightPut;
import io.openwit.flight.StoragePutMessage;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.Signal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A Flight endpoint that stores nothing and answers each batch with its id. Benchmarks use it to measure only the
/// sender. It also takes OTLP/gRPC, and counts the rows of both.
///
/// Source: Apache Arrow, `Flight.proto`; docs/outputs.md#your-own-flight-server.
public final class DiscardingFlightServer implements AutoCloseable {
    /// The name of the output of [#asOutput].
    public static final String OUTPUT = "sink";

    private static final int MAX_MESSAGE_BYTES = 256 << 20;
    private static final int WINDOW_BYTES = 8 << 20;

    /// The endpoint's own threads, so that the sender's use of the processor can be told apart.
    private final EventLoopGroup threads =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("endpoint", true), NioIoHandler.newFactory());

    private final LongAdder rows = new LongAdder();
    private final OtlpSinkResponder otlp;
    private final Server server;

    /// Opens the endpoint on a free port of the loopback interface.
    public DiscardingFlightServer() throws IOException {
        this(Optional.empty(), Duration.ZERO);
    }

    /// @param spans reads each span that arrives over OTLP
    /// @param latency delays each answer over OTLP
    public DiscardingFlightServer(Optional<OtlpRowCounter.RowReader> spans, Duration latency) throws IOException {
        otlp = new OtlpSinkResponder(threads, latency, rows::add);
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .directExecutor()
                .bossEventLoopGroup(threads)
                .workerEventLoopGroup(threads)
                .channelType(NioServerSocketChannel.class)
                .decompressorRegistry(DecompressorRegistry.getDefaultInstance().with(otlp, true))
                .flowControlWindow(WINDOW_BYTES)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .addService(ServerServiceDefinition.builder(FlightPut.SERVICE)
                        .addMethod(FlightPut.METHOD, (call, _) -> answering(call))
                        .build())
                .addServices(Stream.of(Signal.values())
                        .map(each -> OtlpRowCounter.service(each, spans.filter(_ -> each == Signal.TRACES), otlp))
                        .toList())
                .build()
                .start();
    }

    /// The setting with which a node hands off to the endpoint on this port.
    public static String asStorage(int port) {
        return "handoff.flight.endpoint=grpc://127.0.0.1:" + port;
    }

    /// The setting with which a node sends to the endpoint on this port over OTLP/gRPC, without compression.
    ///
    /// @param keys further keys of the output, in YAML
    public static String asOutput(int port, String... keys) {
        return asOutputWith("compression: none", port, keys);
    }

    /// @param otlpKeys keys below `otlp`, in YAML
    public static String asOutputWith(String otlpKeys, int port, String... keys) {
        return "outputs=[{name: " + OUTPUT + ", otlp: {endpoint: 'http://127.0.0.1:" + port
                + "', protocol: grpc, " + otlpKeys + "}"
                + Stream.of(keys).map(", "::concat).collect(Collectors.joining()) + "}]";
    }

    public int port() {
        return server.getPort();
    }

    public OtlpSinkResponder otlp() {
        return otlp;
    }

    /// The rows that have arrived. A row that was sent twice counts twice.
    public long rows() {
        return rows.sum();
    }

    private ServerCall.Listener<StoragePutMessage> answering(ServerCall<StoragePutMessage, byte[]> call) {
        call.sendHeaders(new Metadata());
        call.request(1);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(StoragePutMessage message) {
                try (message) {
                    // Only record batches have metadata.
                    if (message instanceof FlightMessage flight && flight.appMetadata().length > 0) {
                        FlightBatchMetadata metadata = FlightBatchMetadata.parse(flight.appMetadata());
                        rows.add(metadata.rows());
                        call.sendMessage(metadata.id().toString().getBytes(UTF_8));
                    }
                } catch (IOException | MalformedBatchException e) {
                    throw new IllegalStateException("the sender sent no batch", e);
                }
                call.request(1);
            }

            @Override
            public void onHalfClose() {
                call.close(Status.OK, new Metadata());
            }
        };
    }

    @Override
    public void close() {
        server.shutdownNow();
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
