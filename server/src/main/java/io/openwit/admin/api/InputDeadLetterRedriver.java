package io.openwit.admin.api;

import io.openwit.deadletter.InputDeadLetter;
import io.openwit.encoding.ByteSink;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.Gateway;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.SchemaRegistryRecord;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Rejected.Cause;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.rules.RequestContext;
import io.openwit.source.BodyReader;
import io.openwit.source.kafka.KafkaPayloadFormat;
import io.openwit.source.kafka.RecordAttributes;
import io.openwit.source.kafka.TopicMapping;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.KafkaRecord;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Sends dead letters to the gateway again. Each has a name that identifies it, so one that is sent twice
/// is stored once. Thread-safe.
///
/// A whole Kafka record gets the format, service and attributes of the topic's present entry, while rejected rows keep
/// the attributes that they had. A log without a time of its own keeps the time of its first arrival.
///
/// A redrive waits for a tenant's quota if that quota admits about 50 dead letters a second. With a lower quota, the
/// throttled dead letters stay for a later redrive.
final class InputDeadLetterRedriver {
    /// The prefix of the dead letters' names. A client cannot send such a name, because no header can contain a NUL.
    private static final String LETTER = "\0\0letter ";

    private final List<TopicMapping> topics;
    private volatile @Nullable Gateway gateway;

    /// @param topics as configured at present; a record may have come under other rules
    InputDeadLetterRedriver(List<TopicMapping> topics) {
        this.topics = topics;
    }

    void through(Gateway opened) {
        gateway = opened;
    }

    /// Whether half of the gateway's buffer is in use. A redrive leaves the rest to the clients.
    boolean isGatewayBusy() {
        return gateway instanceof Gateway to && to.admission().isHalfFull();
    }

    /// @param id of the dead letter
    CompletableFuture<Outcome> send(String id, InputDeadLetter deadLetter) {
        Gateway to = gateway;
        byte[] value = deadLetter.payload().value();
        if (to == null) {
            return CompletableFuture.completedFuture(new Unavailable("the node is starting"));
        }
        if (value == null || deadLetter.isFragment()) {
            return refused(deadLetter.reason());
        }
        TenantId tenant = deadLetter.tenant();
        try {
            Function<RequestBody, ExportRequest> request = request(id, deadLetter);
            RequestBody body = to.admission().newBody(tenant == null ? TenantId.DEFAULT : tenant, deadLetter.source());
            try {
                body.write(value, 0, value.length);
                BodyReader.unpackValue(body);
                return to.submit(request.apply(body)).outcome().whenComplete((_, _) -> body.close());
            } catch (BodyRejectedException | IllegalArgumentException e) {
                body.close();
                throw e;
            }
        } catch (BodyRejectedException e) {
            return CompletableFuture.completedFuture(e.outcome());
        } catch (IllegalArgumentException e) {
            return refused(String.valueOf(e.getMessage()));
        }
    }

    private static CompletableFuture<Outcome> refused(String why) {
        return CompletableFuture.completedFuture(new Rejected(Cause.MALFORMED, why));
    }

    /// Makes the request for a dead letter, around a body with its value.
    ///
    /// @throws IllegalArgumentException the dead letter does not tell its tenant, signal or encoding; the message says
    ///     what is missing
    Function<RequestBody, ExportRequest> request(String id, InputDeadLetter deadLetter) {
        ExportRequest.Redrive redrive =
                new ExportRequest.Redrive(Instant.EPOCH.until(deadLetter.at(), ChronoUnit.NANOS), deadLetter.piece());
        return asSent(id, deadLetter).andThen(request -> request.as(redrive));
    }

    private Function<RequestBody, ExportRequest> asSent(String id, InputDeadLetter deadLetter) {
        SourceRange record = deadLetter.record();
        String encoding = deadLetter.payload().encoding();
        if (record != null && (encoding == null || deadLetter.rows() == 0)) {
            TopicMapping rule = ruleOf(record)
                    .orElseThrow(() -> new IllegalArgumentException(
                            "no pattern in ingestion.kafka.topics matches " + record.topic()));
            TopicMapping.Stream stream = streamOf(deadLetter, record.topic(), rule);
            return body -> {
                ExportRequest request = rule.request(stream, body, record, deadLetter.recordMillis(), false)
                        .with(attributesOf(deadLetter));
                request = encoding == null ? request : request.in(encodingOf(encoding, record));
                body.removeFirst(SchemaRegistryRecord.payloadStart(ByteBuffer.wrap(body.array(), 0, body.length()),
                        request.encoding(), deadLetter.payload().hasHeader(SchemaRegistryRecord.ID_HEADER)));
                return request;
            };
        }
        TenantId tenant = deadLetter.tenant();
        Signal signal = deadLetter.signal();
        if (encoding == null || tenant == null || signal == null) {
            throw new IllegalArgumentException("the dead letter has no tenant, signal or encoding");
        }
        String service =
                record == null ? null : ruleOf(record).map(rule -> rule.serviceOf(record.topic())).orElse(null);
        return body -> new ExportRequest(
                new Caller(tenant, deadLetter.source(), Set.of(signal), service),
                signal,
                encodingOf(encoding, record),
                body,
                record == null ? nameOf(id, deadLetter) : null,
                record,
                deadLetter.recordMillis(),
                false,
                deadLetter.source()).with(attributesOf(deadLetter));
    }

    /// A retry leaves dead letters of its own if it reaches another gateway, or this one after a restart. They have the
    /// same names as those of the first attempt, so their rows are stored once.
    private static String nameOf(String id, InputDeadLetter deadLetter) {
        return LETTER + (deadLetter.request() == null ? deadLetter.at() + " " + id
                : deadLetter.request() + " " + deadLetter.piece());
    }

    /// The token that was checked when the record was read still decides, whatever the topic's entry says at present.
    private static TopicMapping.Stream streamOf(InputDeadLetter deadLetter, String topic, TopicMapping rule) {
        Set<Signal> allowed = deadLetter.payload().tokenSignals();
        if (allowed == null && rule.requiresToken()) {
            throw new IllegalArgumentException("the record was read before its topic had require_token");
        }
        var stream = rule.streamOf(topic, headersOf(deadLetter), allowed == null ? null : deadLetter.tenant());
        if (allowed != null && !allowed.contains(stream.signal())) {
            throw new IllegalArgumentException("the record's token was not allowed to send " + stream.signal().label());
        }
        return stream;
    }

    private static List<KafkaRecord.Header> headersOf(InputDeadLetter deadLetter) {
        return deadLetter.payload().headers().stream()
                .map(header -> new KafkaRecord.Header(header.getKey(), header.getValue())).toList();
    }

    /// Rejected rows keep the attributes that they had. Otherwise the topic's present entry chooses them.
    private byte[] attributesOf(InputDeadLetter deadLetter) {
        if (deadLetter.payload().attributes() instanceof byte[] kept) {
            return kept;
        }
        if (!(deadLetter.record() instanceof SourceRange record)) {
            return RequestContext.NO_ATTRIBUTES;
        }
        return ruleOf(record).map(TopicMapping::attributes).orElse(RecordAttributes.NONE).encode(
                new KafkaPartition(record.topic(), record.partition()), record.first(),
                deadLetter.payload().key() instanceof byte[] key ? ByteBuffer.wrap(key) : null, headersOf(deadLetter),
                new ByteSink(ByteSink.MAX_BYTES));
    }

    private Optional<TopicMapping> ruleOf(SourceRange record) {
        return topics.stream().filter(each -> each.matches(record.topic())).findFirst();
    }

    /// A dead letter keeps all lines under the label of JSON lines. They are plain text if their topic says so at
    /// present.
    private RequestEncoding encodingOf(String label, @Nullable SourceRange record) {
        RequestEncoding kept =
                Stream.of(RequestEncoding.values()).filter(each -> each.name().equalsIgnoreCase(label)).findFirst()
                        .orElseThrow(() -> new IllegalArgumentException("unknown encoding " + label));
        boolean isLines = kept == RequestEncoding.NDJSON || kept == RequestEncoding.NDJSON_REDACTED;
        if (!isLines || record == null) {
            return kept;
        }
        return switch (ruleOf(record).map(TopicMapping::format).orElse(KafkaPayloadFormat.NDJSON)) {
            case TEXT -> kept.isRedacted() ? RequestEncoding.TEXT_REDACTED : RequestEncoding.TEXT;
            case MULTILINE -> kept.isRedacted() ? RequestEncoding.MULTILINE_REDACTED : RequestEncoding.MULTILINE;
            case NDJSON, OTLP_JSON, OTLP_PROTO -> kept;
        };
    }
}
