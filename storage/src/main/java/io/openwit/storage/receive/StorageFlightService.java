package io.openwit.storage.receive;

import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerCredentials;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.openwit.flight.FindMissingBatchesRpc;
import io.openwit.flight.FlightGet;
import io.openwit.flight.FlightPut;
import io.openwit.flight.LostRowsNotice;
import io.openwit.flight.OtherEndpointsHeader;
import io.openwit.flight.SenderEpochAnnouncement;
import io.openwit.flight.StoragePutMessage;
import io.openwit.model.GrpcMethod;
import io.openwit.storage.config.StorageConfig;
import io.openwit.storage.files.LostRowsFile;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.files.StoredBatchIndex;
import io.openwit.telemetry.Telemetry;
import io.openwit.tls.ServerTls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// The part of Arrow Flight that a sender of batches needs: `DoPut`, and the action [SenderEpochAnnouncement]. All
/// other calls return UNIMPLEMENTED, except `DoGet` on a node with a lake.
///
/// Implemented as a raw gRPC call, because the stock Flight server decodes each batch and does not give access to the
/// sealed bytes. Source: Apache Arrow, `Flight.proto`; docs/outputs.md#your-own-flight-server.
final class StorageFlightService implements ServerCallHandler<StoragePutMessage, byte[]> {
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final String BEARER = "Bearer ";

    /// The name of this port in the audit file.
    private static final String PORT_NAME = "flight";

    private static final String NO_TOKEN = "the token is missing or unknown, or may only read or only write";
    private static final Status REVOKED =
            Status.UNAUTHENTICATED.withDescription("the token of this stream has expired or was removed");

    /// With UNAVAILABLE, the sender keeps its batches in the WAL and shows these words in an alarm.
    private static final Status NO_LAKE = Status.UNAVAILABLE.withDescription(
            "handoff.flight.spread: node needs a lake, or rows could be stored twice; set lake.warehouse on the storage"
                    + " nodes, or handoff.flight.spread: tenant on the ingest nodes");

    /// Messages that a stream may have received and not taken yet. A [ReadAheadCall] limits their bytes, or else the
    /// sender in this process.
    private static final int AHEAD = 64;

    private final StorageConfig config;
    private final StoredBatchIndex batchIndex;
    private final Optional<Predicate<String>> tokens;
    private final IncomingBatchValidator check;
    private final StagingWriter stagingWriter;
    private final OtherStorageEndpointsFile shared;
    private final LostRowsFile losses;
    private final Telemetry telemetry;

    /// The open streams, each with its sender.
    private final Map<IncomingFlightStream, Sender> streams = new ConcurrentHashMap<>();

    private record Sender(boolean certified, String token, String address) {}

    /// @param tokens accepts the valid bearer tokens; if empty, no token is needed
    StorageFlightService(
            StorageOnDisk store,
            Optional<Predicate<String>> tokens,
            IncomingBatchValidator check,
            StagingWriter stagingWriter,
            OtherStorageEndpointsFile shared) {
        config = store.config;
        batchIndex = store.known;
        this.tokens = tokens;
        this.check = check;
        this.stagingWriter = stagingWriter;
        this.shared = shared;
        losses = store.losses;
        telemetry = store.telemetry;
    }

    ServerServiceDefinition definition(Optional<ServerCallHandler<byte[], FlightGet.Piece>> staged,
            ServerCallHandler<StoragePutMessage, byte[]> put) {
        ServerServiceDefinition.Builder methods = ServerServiceDefinition.builder(FlightPut.SERVICE);
        staged.ifPresent(handler -> methods.addMethod(FlightGet.METHOD, handler));
        return methods
                .addMethod(FlightPut.METHOD, put)
                .addMethod(SenderEpochAnnouncement.METHOD, (call, headers) -> withOneMessage(
                        call, headers, told -> learn(call, told, OtherEndpointsHeader.of(headers))))
                .build();
    }

    /// The service for a server that runs `DoPut` on its event loops.
    ServerServiceDefinition readingAhead(
            Optional<ServerCallHandler<byte[], FlightGet.Piece>> staged, Executor virtualThreads) {
        return definition(staged, (network, headers) -> {
            ReadAheadCall call = new ReadAheadCall(network, virtualThreads);
            ServerCall.Listener<StoragePutMessage> listener = startCall(call, headers);
            return listener instanceof IncomingFlightStream stream ? call.passingTo(stream, stream::close) : listener;
        });
    }

    /// The service that tells senders which batches storage lacks. It has the same callers.
    ServerServiceDefinition definition(FindMissingBatchesService lookup) {
        return ServerServiceDefinition.builder(GrpcMethod.FIND_MISSING.service())
                .addMethod(FindMissingBatchesRpc.METHOD,
                        (call, headers) -> withOneMessage(
                                call, headers, request -> lookUp(call, headers, lookup, request)))
                .build();
    }

    /// Passes on the first message of a call, if its sender has access.
    private <T> ServerCall.Listener<T> withOneMessage(ServerCall<T, ?> call, Metadata headers, Consumer<T> receiver) {
        if (sender(call, headers).isEmpty()) {
            return new ServerCall.Listener<>() {};
        }
        call.request(1);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(T message) {
                receiver.accept(message);
            }
        };
    }

    /// A node that has started tells its epoch, and its earlier starts are rejected from then on.
    private void learn(ServerCall<?, byte[]> call, SenderEpochAnnouncement told, List<String> otherEndpoints) {
        stagingWriter.learn(told, answer -> {
            switch (answer) {
                case StagingWriter.Highest(long epoch) -> {
                    // A node that only asks, or that has been replaced, does not speak for the present endpoints.
                    if (told.epoch() > 0 && told.epoch() == epoch) {
                        shared.update(told.sender(), otherEndpoints);
                    }
                    reply(call, Long.toString(epoch).getBytes(StandardCharsets.US_ASCII));
                }
                case StagingWriter.NotNow(String why) ->
                    call.close(Status.UNAVAILABLE.withDescription(why), new Metadata());
            }
        });
    }

    private void lookUp(ServerCall<?, byte[]> call, Metadata headers, FindMissingBatchesService lookup,
            byte[] request) {
        try {
            LostRowsNotice.of(headers).ifPresent(losses::update);
            reply(call, lookup.answer(request, headers));
        } catch (IllegalArgumentException e) {
            call.close(Status.INVALID_ARGUMENT.withDescription(e.getMessage()), new Metadata());
        } catch (IOException e) {
            call.close(Status.UNAVAILABLE.withDescription(e.getMessage()), new Metadata());
        }
    }

    private static void reply(ServerCall<?, byte[]> call, byte[] answer) {
        call.sendHeaders(new Metadata());
        call.sendMessage(answer);
        call.close(Status.OK, new Metadata());
    }

    /// The TLS of this port, if it uses any.
    ServerCredentials credentials() {
        return config.tls()
                .map(tls -> tls.forGrpc(PORT_NAME, telemetry.audit()))
                .orElseGet(InsecureServerCredentials::create);
    }

    /// Checks the certificate or the token before any message is read.
    @Override
    public ServerCall.Listener<StoragePutMessage> startCall(ServerCall<StoragePutMessage, byte[]> call,
            Metadata headers) {
        Optional<Sender> sender = sender(call, headers);
        if (sender.isEmpty()) {
            return new ServerCall.Listener<>() {};
        }
        if (headers.containsKey(FlightPut.NEEDS_LAKE) && batchIndex.published().isEmpty()) {
            call.close(NO_LAKE, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        IncomingFlightStream stream =
                new IncomingFlightStream(config, call, check, stagingWriter, telemetry, streams::remove);
        streams.put(stream, sender.get());
        if (streams.size() > config.limits().streams()) {
            streams.remove(stream);
            // Not RESOURCE_EXHAUSTED, because senders treat that status as a rejection of the batch.
            call.close(Status.UNAVAILABLE.withDescription(
                    config.limits().streams() + " streams are open, which is the limit"), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        call.sendHeaders(new Metadata());
        stream.begin(AHEAD);
        return stream;
    }

    /// The sender that makes this call; empty if it has no access, and then the call is closed.
    private Optional<Sender> sender(ServerCall<?, ?> call, Metadata headers) {
        boolean certified = ServerTls.clientName(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION)).isPresent();
        String address = String.valueOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
        Sender sender = new Sender(certified, token(headers), address);
        if (isKnown(sender)) {
            return Optional.of(sender);
        }
        telemetry.audit().accessRefused(PORT_NAME, sender.address, NO_TOKEN);
        call.close(Status.UNAUTHENTICATED.withDescription(NO_TOKEN), new Metadata());
        return Optional.empty();
    }

    private boolean isKnown(Sender sender) {
        return sender.certified || tokens.isEmpty() || tokens.get().test(sender.token);
    }

    /// Ends the streams whose token has expired or was removed, after the answers to the batches that have arrived.
    void checkAccess() {
        streams.forEach((stream, sender) -> {
            if (!isKnown(sender) && stream.finish(REVOKED)) {
                telemetry.audit().accessRefused(PORT_NAME, sender.address, String.valueOf(REVOKED.getDescription()));
            }
        });
    }

    private static String token(Metadata headers) {
        String value = headers.get(AUTHORIZATION);
        return value == null || !value.startsWith(BEARER) ? "" : value.substring(BEARER.length());
    }
}
