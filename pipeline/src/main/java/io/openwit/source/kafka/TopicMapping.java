package io.openwit.source.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.gateway.ExportRequest;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.source.kafka.client.KafkaClientOpener;
import io.openwit.source.kafka.client.KafkaRecord;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Tells which topics are read, what their records hold, and to which tenant they belong.
///
/// A pattern is a topic's name with `*` and the placeholders `{signal}`, `{tenant}` and `{service}`, as in
/// `otlp_{signal}_{tenant}`. If the name does not give the signal or the tenant, the rule does, or the record's headers
/// `signal` and `tenant`. If a name can be divided in several ways, `*` takes as much and a placeholder as little as it
/// can, from left to right.
///
/// The service that a record names, or that `parse` finds in it, ranks above the topic's service. Rules see the
/// resulting service, and `set` replaces it only with `overwrite`.
///
/// A change of the service causes no duplicates, with one exception. If a topic gets its first service or loses it, the
/// node does not recognise a JSON line whose `process.name` was or becomes its service.
public final class TopicMapping {
    private static final String SIGNAL = "{signal}";
    private static final String TENANT = "{tenant}";
    private static final String SERVICE = "{service}";

    /// Two parts of a pattern between which nothing tells where the first one ends.
    private static final Pattern UNDIVIDED = Pattern.compile("(\\*|\\{tenant}|\\{service}){2}");

    private static final String CHARACTER = "[A-Za-z0-9._-]";

    /// Internal topics such as `__consumer_offsets` begin with an underscore, which a wide pattern has to spell out.
    private static final String FIRST_CHARACTER = "[A-Za-z0-9.-]";

    /// Another name of traces. The Collector writes them to the topic `otlp_spans` by default.
    private static final String SPANS = "spans";

    private static final String SIGNALS = "logs|traces|metrics|" + SPANS;

    private final String pattern;
    private final Pattern regex;
    private final KafkaPayloadFormat format;
    private final @Nullable Signal signal;
    private final @Nullable TenantId tenant;
    private final @Nullable String service;
    private final boolean fromHeader;
    private final boolean requiresToken;
    private final boolean stopsOnError;
    private final RecordAttributes attributes;

    /// The header that names the tenant of a record without the header `tenant`, in any case of letters.
    private final @Nullable String tenantHeader;

    /// The signal and the tenant of a record.
    public record Stream(Signal signal, TenantId tenant) {}

    /// Finds the [Stream] of the records in one topic.
    final class Streams {
        /// What the rule or the topic's name says about all records.
        private final Optional<String> ofSignal;
        private final Optional<String> ofTenant;

        private Streams(Optional<String> ofSignal, Optional<String> ofTenant) {
            this.ofSignal = ofSignal;
            this.ofTenant = ofTenant;
        }

        /// @param ofToken the tenant of the record's token; null if no token was checked
        /// @throws IllegalArgumentException as in [TopicMapping#streamOf]
        Stream of(List<KafkaRecord.Header> headers, @Nullable TenantId ofToken) {
            TenantId owner = ofToken == null ? tenant(headers) : ofToken;
            return new Stream(signal(headers), owner);
        }

        /// The tenant that the rule, the topic's name or a header names. It may be no valid name.
        Optional<String> namedTenant(List<KafkaRecord.Header> headers) {
            return ofTenant.or(() -> header("tenant"::equals, headers))
                    .or(() -> header(each -> each.equalsIgnoreCase(tenantHeader), headers).map(this::mapOrgId));
        }

        /// As over HTTP, each value of `X-Scope-OrgID` has a tenant unless a token is required.
        private String mapOrgId(String name) {
            boolean isMapped = !requiresToken && TenantId.ORG_ID_HEADER.equalsIgnoreCase(tenantHeader);
            return isMapped && !name.isEmpty() ? TenantId.ofOrgId(name.getBytes(UTF_8)).value() : name;
        }

        /// Empty if the record gives no valid signal.
        Optional<Signal> findSignal(List<KafkaRecord.Header> headers) {
            try {
                return Optional.of(signal(headers));
            } catch (IllegalArgumentException _) {
                return Optional.empty();
            }
        }

        private Signal signal(List<KafkaRecord.Header> headers) {
            String label = ofSignal.or(() -> header("signal"::equals, headers))
                    .orElseThrow(() -> new IllegalArgumentException("the record has no header signal"));
            return label.equals(SPANS) ? Signal.TRACES : Signal.ofLabel(label);
        }

        private TenantId tenant(List<KafkaRecord.Header> headers) {
            Optional<String> named = namedTenant(headers);
            if (named.isEmpty() && (fromHeader || requiresToken)) {
                throw new IllegalArgumentException(
                        "the record has no header tenant" + (tenantHeader == null ? "" : " or " + tenantHeader));
            }
            return named.map(TenantId::new).orElse(TenantId.DEFAULT);
        }
    }

    /// A rule without a fixed service, a further header, tokens or attributes.
    public TopicMapping(
            String pattern, KafkaPayloadFormat format, @Nullable Signal signal, @Nullable TenantId tenant,
            boolean fromHeader, boolean stopsOnError) {
        this(pattern, format, signal, tenant, null, fromHeader, null, false, stopsOnError, RecordAttributes.NONE);
    }

    /// @param signal null if the topic's name or a header gives it
    /// @param tenant null if the topic's name or a header gives it; `default` if neither does
    /// @param service for rows without one; null if the topic's name gives it, or nothing does
    /// @param fromHeader whether to read the record's headers
    /// @param requiresToken whether each record needs a token, which gives its tenant
    /// @param stopsOnError whether a rejected record stops its partition instead of becoming a dead letter
    /// @throws IllegalArgumentException the rule leaves a record's signal open, or the pattern cannot be a topic's name
    public TopicMapping(
            String pattern,
            KafkaPayloadFormat format,
            @Nullable Signal signal,
            @Nullable TenantId tenant,
            @Nullable String service,
            boolean fromHeader,
            @Nullable String tenantHeader,
            boolean requiresToken,
            boolean stopsOnError,
            RecordAttributes attributes) {
        if (format.isLogLines() && (signal != null && signal != Signal.LOGS || pattern.contains(SIGNAL))) {
            throw new IllegalArgumentException("pattern \"" + pattern + "\": " + format.label() + " is for logs only");
        }
        if (!format.isLogLines() && signal == null && !fromHeader && !pattern.contains(SIGNAL)) {
            throw new IllegalArgumentException("pattern \"" + pattern + "\" names no signal: add {signal} to it, or set"
                    + " signal to logs, traces or metrics, or set from_header to true");
        }
        String rest = pattern;
        for (String placeholder : List.of(SIGNAL, TENANT, SERVICE)) {
            rest = rest.replaceFirst(Pattern.quote(placeholder), "*");
        }
        if (!rest.matches("[A-Za-z0-9._*-]+")) {
            throw new IllegalArgumentException("pattern \"" + pattern + "\" cannot be a topic's name: use letters,"
                    + " digits, '.', '_', '-' and '*', and {signal}, {tenant} and {service} at most once each");
        }
        if (UNDIVIDED.matcher(pattern).find()) {
            throw new IllegalArgumentException("pattern \"" + pattern + "\" needs a character such as '.' between"
                    + " each two of '*', {tenant} and {service}");
        }
        if (service != null && service.isBlank()) {
            throw new IllegalArgumentException("pattern \"" + pattern + "\": service is empty");
        }
        this.pattern = pattern;
        this.format = format;
        this.signal = format.isLogLines() ? Signal.LOGS : signal;
        this.tenant = tenant;
        this.service = service;
        this.fromHeader = fromHeader;
        this.tenantHeader = tenantHeader;
        this.requiresToken = requiresToken;
        this.stopsOnError = stopsOnError;
        this.attributes = attributes;
        regex = Pattern.compile(
                regex("(?<signal>" + SIGNALS + ")", "(?<tenant>%s[A-Za-z0-9_-]{0,63}?)", "(?<service>%s%s*?)"));
    }

    /// @param tenants a format for the first character of a tenant
    /// @param services a format for the first character of a service and for its others
    private String regex(String signals, String tenants, String services) {
        boolean beginsOpen = pattern.startsWith("*");
        String optional = pattern.startsWith("*_") ? "" : "?";
        String start = beginsOpen ? "(" + FIRST_CHARACTER + CHARACTER + "*)" + optional : "";
        String first = pattern.startsWith(SERVICE) ? FIRST_CHARACTER : CHARACTER;
        boolean isWide = pattern.contains("*") || pattern.contains(SERVICE);
        String firstOfTenant = isWide && pattern.startsWith(TENANT) ? "[A-Za-z0-9-]" : "[A-Za-z0-9_-]";
        return start + pattern.substring(beginsOpen ? 1 : 0).replace(".", "\\.").replace("*", CHARACTER + "*")
                .replace(SIGNAL, signals)
                .replace(TENANT, tenants.formatted(firstOfTenant))
                .replace(SERVICE, services.formatted(first, CHARACTER));
    }

    public static KafkaClientOpener.Subscription subscriptionOf(List<TopicMapping> rules) {
        String pattern = rules.stream().map(TopicMapping::subscription).collect(Collectors.joining("|", "^(", ")$"));
        return new KafkaClientOpener.Subscription(pattern, rules.toString());
    }

    /// The topics as a POSIX extended regular expression, for the client's subscription. Its groups have no names.
    String subscription() {
        return regex("(" + SIGNALS + ")", "%s[A-Za-z0-9_-]*", "%s%s*");
    }

    /// The name of the only topic that matches; empty if the pattern has placeholders or `*`.
    Optional<String> topic() {
        return pattern.contains("{") || pattern.contains("*") ? Optional.empty() : Optional.of(pattern);
    }

    public boolean matches(String topic) {
        return regex.matcher(topic).matches();
    }

    public KafkaPayloadFormat format() {
        return format;
    }

    public RecordAttributes attributes() {
        return attributes;
    }

    public boolean requiresToken() {
        return requiresToken;
    }

    boolean stopsOnError() {
        return stopsOnError;
    }

    /// The signal and the tenant of a record in a matching topic.
    ///
    /// @throws IllegalArgumentException the record does not give them; the message says what is missing
    public Stream streamOf(String topic, List<KafkaRecord.Header> headers) {
        return streamOf(topic, headers, null);
    }

    /// @param ofToken the tenant of the record's token; null if no token was checked
    public Stream streamOf(String topic, List<KafkaRecord.Header> headers, @Nullable TenantId ofToken) {
        return streams(topic).of(headers, ofToken);
    }

    Streams streams(String topic) {
        Matcher name = regex.matcher(topic);
        if (!name.matches()) {
            throw new IllegalArgumentException("topic " + topic + " does not match " + pattern);
        }
        Optional<String> ofSignal = Optional.ofNullable(
                signal != null ? signal.label() : pattern.contains(SIGNAL) ? name.group("signal") : null);
        Optional<String> ofTenant = Optional.ofNullable(
                tenant != null ? tenant.value() : pattern.contains(TENANT) ? name.group("tenant") : null);
        return new Streams(ofSignal, ofTenant);
    }

    /// The service of a matching topic's rows that name none; null if they stay without one.
    public @Nullable String serviceOf(String topic) {
        if (service != null || !pattern.contains(SERVICE)) {
            return service;
        }
        Matcher name = regex.matcher(topic);
        return name.matches() ? name.group("service") : null;
    }

    /// As [#streamOf], but empty if the record does not give its signal or tenant.
    Optional<Stream> findStream(String topic, List<KafkaRecord.Header> headers) {
        try {
            return Optional.of(streamOf(topic, headers));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /// Turns the values of records into a request. Their place identifies the rows, so a second submission is
    /// stored only once.
    ///
    /// @param timeMillis as in [KafkaRecord#timeMillis]
    public ExportRequest request(Stream stream, RequestBody body, SourceRange place, long timeMillis,
            boolean needsOwnBatch) {
        return new ExportRequest(
                new Caller(stream.tenant(), KafkaSource.SOURCE, Set.of(stream.signal()), serviceOf(place.topic())),
                stream.signal(),
                format.encoding(),
                body,
                null,
                place,
                format.isLogLines() ? Math.max(timeMillis, 0) : 0,
                needsOwnBatch,
                KafkaSource.SOURCE);
    }

    /// Whether a header with this name may choose the tenant or the signal of its record.
    boolean choosesStream(String header) {
        return fromHeader
                && (header.equals("tenant") || header.equals("signal") || header.equalsIgnoreCase(tenantHeader));
    }

    private Optional<String> header(Predicate<String> isName, List<KafkaRecord.Header> headers) {
        for (int i = headers.size() - 1; i >= 0 && fromHeader; i--) {
            if (isName.test(headers.get(i).name())) {
                return Optional.of(new String(headers.get(i).value(), UTF_8));
            }
        }
        return Optional.empty();
    }

    @Override
    public String toString() {
        return pattern + " (" + format.label() + ")";
    }
}
