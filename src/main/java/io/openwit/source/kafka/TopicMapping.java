package io.openwit.source.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.base.model.BatchHeader.SourceRange;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.RequestBody;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Tells which topics are read, what their records hold, and to which tenant they belong.
///
/// A pattern is a topic's name with the placeholders `{signal}` and `{tenant}`, as in `otlp_{signal}_{tenant}`. If the
/// name does not tell the signal or the tenant, the rule does, or the record's headers `signal` and `tenant`.
public final class TopicMapping {
    private static final String SIGNAL = "{signal}";
    private static final String TENANT = "{tenant}";

    /// Another name of traces. The Collector writes them to the topic `otlp_spans` by default.
    private static final String SPANS = "spans";

    private static final String SIGNALS = "logs|traces|metrics|" + SPANS;

    private final String pattern;
    private final Pattern regex;
    private final KafkaPayloadFormat format;
    private final @Nullable Signal signal;
    private final @Nullable TenantId tenant;
    private final boolean fromHeader;
    private final boolean stopsOnError;

    /// The signal and the tenant of a record.
    public record Stream(Signal signal, TenantId tenant) {}

    /// @param signal null if the topic's name or a header tells it
    /// @param tenant null if the topic's name or a header tells it; `default` if neither does
    /// @param fromHeader whether to read the record's headers
    /// @param stopsOnError whether a rejected record stops its partition instead of becoming a dead letter
    /// @throws IllegalArgumentException the rule leaves a record's signal open, or the pattern cannot be a topic's name
    public TopicMapping(
            String pattern,
            KafkaPayloadFormat format,
            @Nullable Signal signal,
            @Nullable TenantId tenant,
            boolean fromHeader,
            boolean stopsOnError) {
        if (format.isLogLines() && (signal != null && signal != Signal.LOGS || pattern.contains(SIGNAL))) {
            throw new IllegalArgumentException("pattern \"" + pattern + "\": " + format.label() + " is for logs only");
        }
        if (!format.isLogLines() && signal == null && !fromHeader && !pattern.contains(SIGNAL)) {
            throw new IllegalArgumentException("pattern \"" + pattern + "\" names no signal: add {signal} to it, or set"
                    + " signal to logs, traces or metrics, or set from_header to true");
        }
        String rest = pattern.replace(SIGNAL, "").replace(TENANT, "");
        if (pattern.isEmpty() || !rest.matches("[A-Za-z0-9._-]*")) {
            throw new IllegalArgumentException("pattern \"" + pattern + "\" cannot be a topic's name: use letters,"
                    + " digits, '.', '_' and '-', and {signal} and {tenant} at most once each");
        }
        this.pattern = pattern;
        this.format = format;
        this.signal = format.isLogLines() ? Signal.LOGS : signal;
        this.tenant = tenant;
        this.fromHeader = fromHeader;
        this.stopsOnError = stopsOnError;
        regex = Pattern.compile(regex("(?<signal>" + SIGNALS + ")", "(?<tenant>[A-Za-z0-9_-]{1,64})"));
    }

    private String regex(String signals, String tenants) {
        return pattern.replace(".", "\\.").replace(SIGNAL, signals).replace(TENANT, tenants);
    }

    /// The topics as a POSIX extended regular expression, for the client's subscription. Its groups have no names.
    String subscription() {
        return regex("(" + SIGNALS + ")", "[A-Za-z0-9_-]+");
    }

    /// The name of the only topic that matches; empty if the pattern has placeholders.
    Optional<String> topic() {
        return pattern.contains("{") ? Optional.empty() : Optional.of(pattern);
    }

    public boolean matches(String topic) {
        return regex.matcher(topic).matches();
    }

    public boolean isText() {
        return format == KafkaPayloadFormat.TEXT;
    }

    boolean stopsOnError() {
        return stopsOnError;
    }

    /// The signal and the tenant of a record in a matching topic.
    ///
    /// @throws IllegalArgumentException the record does not tell them; the message says what is missing
    public Stream streamOf(String topic, List<KafkaRecord.Header> headers) {
        Matcher name = regex.matcher(topic);
        if (!name.matches()) {
            throw new IllegalArgumentException("topic " + topic + " does not match " + pattern);
        }
        Optional<String> itsSignal = signal != null
                ? Optional.of(signal.label())
                : pattern.contains(SIGNAL) ? Optional.of(name.group("signal")) : header("signal", headers);
        Optional<String> itsTenant = tenant != null
                ? Optional.of(tenant.value())
                : pattern.contains(TENANT) ? Optional.of(name.group("tenant")) : header("tenant", headers);
        if (itsTenant.isEmpty() && fromHeader) {
            throw new IllegalArgumentException("the record has no header tenant");
        }
        String label =
                itsSignal.orElseThrow(() -> new IllegalArgumentException("the record has no header signal"));
        return new Stream(
                label.equals(SPANS) ? Signal.TRACES : Signal.ofLabel(label),
                itsTenant.map(TenantId::new).orElse(TenantId.DEFAULT));
    }

    /// As [#streamOf], but empty if the record does not tell its signal or tenant.
    Optional<Stream> findStream(String topic, List<KafkaRecord.Header> headers) {
        try {
            return Optional.of(streamOf(topic, headers));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /// Turns a record's value into a request. The record's place identifies the request, so a second submission is
    /// stored only once.
    ///
    /// @param timeMillis as in [KafkaRecord#timeMillis]
    public ExportRequest request(Stream stream, RequestBody body, SourceRange place, long timeMillis, boolean apart) {
        return new ExportRequest(
                new Caller(stream.tenant(), KafkaSource.SOURCE, Set.of(stream.signal())),
                stream.signal(),
                format.encoding(),
                body,
                null,
                place,
                format.isLogLines() ? Math.max(timeMillis, 0) : 0,
                apart,
                KafkaSource.SOURCE);
    }

    private Optional<String> header(String name, List<KafkaRecord.Header> headers) {
        return headers.stream()
                .filter(header -> fromHeader && header.name().equals(name))
                .reduce((first, last) -> last)
                .map(header -> new String(header.value(), UTF_8));
    }

    @Override
    public String toString() {
        return pattern + " (" + format.label() + ")";
    }
}
