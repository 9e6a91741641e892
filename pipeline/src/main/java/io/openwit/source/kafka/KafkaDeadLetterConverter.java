package io.openwit.source.kafka;

import io.openwit.deadletter.InputDeadLetter;
import io.openwit.deadletter.InputDeadLetter.Payload;
import io.openwit.gateway.GatewayRules;
import io.openwit.gateway.RedactedKafkaRecord;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.SchemaRegistryRecord;
import io.openwit.gateway.access.Caller;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.RejectedRowCopier;
import io.openwit.source.kafka.client.KafkaPartition;
import io.openwit.source.kafka.client.KafkaRecord;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Turns a rejected record into a dead letter.
///
/// A broker limits only the compressed size, so a record may be larger than the heap. Parts that exceed the limits here
/// stay at the broker only, and the dead letter says so.
///
/// A value that needs fragments is left out if it exceeds two thirds of the share for records, or if rules for secrets
/// would have to search it.
final class KafkaDeadLetterConverter {
    /// A larger value is kept in [fragments][#fragment] of this size, or not at all.
    static final int MAX_VALUE_BYTES = 4 << 20;

    /// Longer keys are truncated.
    static final int MAX_KEY_BYTES = 16 << 10;

    /// Limits all headers together, with their names. A header that exceeds the limit is left out.
    static final int MAX_HEADERS_BYTES = 64 << 10;

    private static final int MAX_REASON_CHARS = 1000;

    private static final String NOT_KEPT = " (a refused record is not kept, and cannot be redriven; the broker has it)";

    private static final String NOT_SEARCHABLE =
            " (too large to keep, or not searchable for secrets; the broker has it)";

    private KafkaDeadLetterConverter() {}

    /// @param record copied within the limits of this class
    /// @param wallNanos nanoseconds since 1970
    static InputDeadLetter of(KafkaRecord record, TopicMapping rule, String reason, long wallNanos) {
        Instant at = Instant.ofEpochSecond(0, wallNanos);
        KafkaPartition partition = record.partition();
        SourceRange place = new SourceRange(partition.topic(), partition.number(), record.offset(), record.offset());
        String why = shortened(reason);
        Caller caller = record instanceof AuthenticatedRecord known ? known.caller() : null;
        if (rule.requiresToken() && caller == null) {
            // No release can redrive a dead letter without a value, and no tenant sees one without a tenant. The
            // headers are left out too, because a record is also refused if its token is in a misspelt header.
            return new InputDeadLetter(at, KafkaSource.SOURCE, null, null, why + NOT_KEPT, 0, place, Payload.NONE);
        }
        List<KafkaRecord.Header> headers = record.headers();
        Optional<TopicMapping.Stream> stream = rule.findStream(partition.topic(), headers);
        ByteBuffer value = record.value();
        int bytes = value == null ? 0 : value.remaining();
        boolean isLarge = bytes > MAX_VALUE_BYTES;
        return new InputDeadLetter(
                at,
                KafkaSource.SOURCE,
                caller == null ? stream.map(TopicMapping.Stream::tenant).orElse(null) : caller.tenant(),
                caller == null
                        ? stream.map(TopicMapping.Stream::signal).orElse(null)
                        : rule.streams(partition.topic()).findSignal(headers).orElse(null),
                isLarge ? why + " (the value of " + bytes + " bytes is too large to keep; the broker has it)" : why,
                0,
                place,
                Math.max(record.timeMillis(), 0),
                new Payload(
                        null,
                        copy(record.key(), MAX_KEY_BYTES),
                        small(headers),
                        isLarge ? null : copy(value, MAX_VALUE_BYTES),
                        null,
                        caller == null ? null : caller.signals()));
    }

    static int fragments(ByteBuffer value) {
        return Math.ceilDiv(value.remaining(), MAX_VALUE_BYTES);
    }

    /// Returns a dead letter with some bytes of a large value.
    ///
    /// @param whole the dead letter of the record, which lacks that value
    /// @param index from 0 to below [#fragments]
    static InputDeadLetter fragment(InputDeadLetter whole, String reason, ByteBuffer value, int index) {
        ByteBuffer rest = value.duplicate().position(value.position() + index * MAX_VALUE_BYTES);
        Payload sent = whole.payload();
        return new InputDeadLetter(whole.at(), whole.source(), whole.tenant(), whole.signal(),
                shortened(reason) + InputDeadLetter.fragmentText(index, fragments(value)), 0, whole.record(),
                whole.recordMillis(), new Payload(InputDeadLetter.FRAGMENT, sent.key(), sent.headers(),
                        copy(rest, MAX_VALUE_BYTES), null, sent.tokenSignals()));
    }

    private static String shortened(String reason) {
        return reason.substring(0, Math.min(MAX_REASON_CHARS, reason.length()));
    }

    /// Returns a dead letter without the secrets in its key, its headers and its value. If the search fails, the
    /// dead letter has none of the three: the record may be rejected for that very bug, or a native library is missing.
    static InputDeadLetter redacted(InputDeadLetter deadLetter, TopicMapping rule, GatewayRules rules) {
        if (!rules.hidesSecrets()) {
            return deadLetter;
        }
        try {
            return searched(deadLetter, rule, rules);
        } catch (OutOfMemoryError e) {
            throw e; // says nothing about the record
        } catch (RuntimeException | Error e) {
            // The message of the failure may quote the record, so the reason names only its place in the code.
            String place = Arrays.stream(e.getStackTrace()).findFirst().map(frame -> " at " + frame).orElse("");
            String reason = deadLetter.reason() + " (the search for secrets failed" + place + "; the broker has it)";
            return new InputDeadLetter(deadLetter.at(), deadLetter.source(), deadLetter.tenant(), deadLetter.signal(),
                    reason, deadLetter.rows(), deadLetter.record(), deadLetter.recordMillis(), Payload.NONE);
        }
    }

    private static InputDeadLetter searched(InputDeadLetter deadLetter, TopicMapping rule, GatewayRules rules) {
        Payload sent = deadLetter.payload();
        RejectedRowCopier copier = rules.copier();
        Signal signal = Objects.requireNonNullElse(deadLetter.signal(), Signal.LOGS);
        byte[] key = sent.key() instanceof byte[] own ? RecordAttributes.redactedKey(own, signal, copier) : null;
        boolean isChanged = key != null && !Arrays.equals(key, sent.key());
        List<Map.Entry<String, byte[]>> headers = new ArrayList<>();
        for (Map.Entry<String, byte[]> header : sent.headers()) {
            String name = header.getKey();
            byte[] kept = rule.choosesStream(name) || name.equals(SchemaRegistryRecord.ID_HEADER)
                    ? header.getValue()
                    : RecordAttributes.redactedHeader(name, header.getValue(), signal, copier);
            if (kept != null) {
                headers.add(Map.entry(name, kept));
                isChanged |= !Arrays.equals(kept, header.getValue());
            }
        }
        Optional<RedactedKafkaRecord> copy = Optional.ofNullable(sent.value()).flatMap(value -> rules
                .redact(value, sent.hasHeader(SchemaRegistryRecord.ID_HEADER)));
        if (copy.isEmpty() && isChanged && sent.value() instanceof byte[] value) {
            // The encoding tells a redrive not to hash the hash of a key or a header again.
            copy = Optional.of(new RedactedKafkaRecord(RequestEncoding.NDJSON_REDACTED, value));
        }
        boolean isLeftOut = copy.isPresent() && copy.get().value().length == 0;
        return new InputDeadLetter(deadLetter.at(), deadLetter.source(), deadLetter.tenant(), deadLetter.signal(),
                deadLetter.reason() + (isLeftOut ? NOT_SEARCHABLE : ""), deadLetter.rows(), deadLetter.record(),
                deadLetter.recordMillis(),
                new Payload(copy.map(own -> own.encoding().name().toLowerCase(Locale.ROOT)).orElse(null), key, headers,
                        isLeftOut ? null : copy.map(RedactedKafkaRecord::value).orElse(sent.value()), null,
                        sent.tokenSignals()));
    }

    private static List<Map.Entry<String, byte[]>> small(List<KafkaRecord.Header> headers) {
        List<Map.Entry<String, byte[]>> kept = new ArrayList<>();
        int room = MAX_HEADERS_BYTES;
        for (KafkaRecord.Header header : headers) {
            int left = room - header.name().length() - header.value().length;
            if (left >= 0) {
                kept.add(Map.entry(header.name(), header.value()));
                room = left;
            }
        }
        return kept;
    }

    static byte @Nullable [] copy(@Nullable ByteBuffer bytes, int maxBytes) {
        if (bytes == null) {
            return null;
        }
        byte[] copy = new byte[Math.min(maxBytes, bytes.remaining())];
        bytes.duplicate().get(copy);
        return copy;
    }
}
