package io.openwit.source.grpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCall.Listener;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.access.Authentication;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.access.Peer;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.OtlpAnswers;
import io.openwit.otlp.answer.RpcStatus;
import io.openwit.tls.ServerTls;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Authenticates the caller of each call by its metadata alone. The server never asks for the message of a refused
/// call. Thread-safe.
final class AuthenticationInterceptor implements ServerInterceptor {
    /// The authenticated caller, for the handler behind this interceptor.
    static final Context.Key<Caller> CALLER = Context.key("openwit-caller");

    /// The keys of the few headers that the gateway asks for.
    private static final Map<String, Metadata.Key<String>> KEYS = new ConcurrentHashMap<>();

    private final Gateway gateway;
    private final Signal signal;
    private final Failures failures;

    AuthenticationInterceptor(Gateway gateway, Signal signal, Failures failures) {
        this.gateway = gateway;
        this.signal = signal;
        this.failures = failures;
    }

    @Override
    public <Q, A> Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Authentication authentication;
        try {
            authentication = gateway.authenticate(peer(OtlpGrpcServer.SOURCE, call, headers), signal);
        } catch (RuntimeException | Error e) {
            return refused(call, failures.refusal(signal, e));
        }
        return switch (authentication) {
            case Authentication.Known(Caller caller) -> {
                Throttled overQuota =
                        gateway.count(caller, () -> ConnectionCounter.of(call), OtlpGrpcServer.SOURCE);
                yield overQuota == null
                        ? Contexts.interceptCall(Context.current().withValue(CALLER, caller), call, headers, next)
                        : refused(call, OtlpAnswers.status(overQuota));
            }
            case Authentication.Refused refused -> refused(call, OtlpAnswers.status(refused.outcome()));
        };
    }

    private static <Q, A> Listener<Q> refused(ServerCall<Q, A> call, RpcStatus refusal) {
        call.close(GrpcStatuses.status(refusal), GrpcStatuses.trailers(refusal));
        return new Listener<>() {};
    }

    /// @param source the service, as in metrics
    static Peer peer(String source, ServerCall<?, ?> call, Metadata headers) {
        Optional<String> certificateName =
                ServerTls.clientName(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
        return new Peer(source, ConnectionCounter.address(call), certificateName, name -> header(headers, name));
    }

    static @Nullable String header(Metadata headers, String name) {
        return headers.get(KEYS.computeIfAbsent(name, _ -> Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)));
    }
}
