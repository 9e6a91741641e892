package io.openwit.loglines;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.KeyValueWriter;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpTags.KeyValueTag;
import io.openwit.encoding.OtlpTags.ResourceTag;
import io.openwit.loglines.LogFieldNames.Field;
import io.openwit.loglines.LogFieldNames.Name;
import io.openwit.transcode.LabelFieldWriter;
import java.util.Arrays;

/// Collects where a log line comes from, and adds it to the resource under OpenTelemetry's names. Reused; not
/// thread-safe.
///
/// A copied field also stays an attribute, except for `host.name` in a bulk request. A field that `unknown: drop`
/// removes is copied only if the schema's `resource` declares the field's key.
///
/// Source: OpenTelemetry's semantic conventions for the resources of Kubernetes, containers and hosts.
public final class LogResourceAttributeCollector {
    /// A longer text is no name. It stays an attribute, and is not repeated in the resource.
    private static final int MAX_NAME_BYTES = 255;

    private static final int FIELDS = Field.values().length;
    private static final int NO_VALUE = Integer.MAX_VALUE;
    private static final int SETTLED = -1;

    private static final byte[] SERVICE = key("service.name");
    private static final byte[] HOST = key("host.name");
    private static final byte[] NODE = key("k8s.node.name");
    private static final byte[] NAMESPACE = key("k8s.namespace.name");
    private static final byte[] POD = key("k8s.pod.name");
    private static final byte[] CONTAINER_OF_POD = key("k8s.container.name");
    private static final byte[] CONTAINER = key("container.name");

    /// For each field: the rank of its name, and the [Slice] of [#texts] with its value.
    private final int[] ranks = new int[FIELDS];
    private final long[] values = new long[FIELDS];
    private final byte[] texts = new byte[FIELDS * MAX_NAME_BYTES + ByteSink.SLACK_BYTES];

    /// Whether rows without a service get that of their Kafka topic. The name of a process is then ignored, because it
    /// is often a default such as Python's `MainProcess`.
    boolean hasDefaultService;

    /// The key as a KeyValue has it, with its tag and length.
    private static byte[] key(String name) {
        return ("" + (char) KeyValueTag.KEY + (char) name.length() + name).getBytes(UTF_8);
    }

    public void clear() {
        Arrays.fill(ranks, NO_VALUE);
    }

    /// Takes a text, unless it is no name or the field has a value with a better name.
    ///
    /// @return whether the text was taken, or is not needed because of [#hasDefaultService]
    public boolean take(Name name, byte[] from, long text) {
        if (hasDefaultService && name.equals(LogFieldNames.PROCESS_NAME)) {
            return true;
        }
        int field = name.field().ordinal();
        // Docker begins the name of a container with a slash, and syslog writes a hyphen for an unknown value.
        int at = Slice.at(text) + (name.field() == Field.CONTAINER && LabelFieldWriter.begins("/", from, text) ? 1 : 0);
        int length = Slice.end(text) - at;
        if (name.rank() >= ranks[field] || length == 0 || length > MAX_NAME_BYTES
                || LabelFieldWriter.is("-", from, text)) {
            return false;
        }
        ranks[field] = name.rank();
        values[field] = Slice.of(field * MAX_NAME_BYTES, length);
        System.arraycopy(from, at, texts, field * MAX_NAME_BYTES, length);
        return true;
    }

    /// Forgets the value of a plain `host`, because the line describes a request or a connection to that host.
    void forgetPlainHost() {
        if (ranks[Field.HOST.ordinal()] == LogFieldNames.PLAIN_HOST.rank()) {
            ranks[Field.HOST.ordinal()] = NO_VALUE;
        }
    }

    /// Lets no later member replace a value. A shipper knows the origin better than the logger whose line it wraps.
    void settle() {
        for (int i = 0; i < FIELDS; i++) {
            ranks[i] = ranks[i] == NO_VALUE ? NO_VALUE : SETTLED;
        }
    }

    /// Appends the attributes that the resource does not have yet.
    ///
    /// @param resource has the KeyValues of a Resource from `from` to its end
    public void addTo(ByteSink resource, int from) throws MalformedRequestException {
        long given = Slice.of(from, resource.length() - from);
        add(SERVICE, has(Field.APP) ? Field.APP : has(Field.CONTAINER) ? Field.CONTAINER : Field.PROGRAM, resource,
                given);
        add(HOST, Field.HOST, resource, given);
        add(NODE, Field.NODE, resource, given);
        add(NAMESPACE, Field.NAMESPACE, resource, given);
        add(POD, Field.POD, resource, given);
        add(has(Field.POD) || has(Field.NAMESPACE) ? CONTAINER_OF_POD : CONTAINER, Field.CONTAINER, resource, given);
    }

    private boolean has(Field field) {
        return ranks[field.ordinal()] != NO_VALUE;
    }

    private void add(byte[] key, Field field, ByteSink resource, long given) throws MalformedRequestException {
        if (has(field) && !contains(resource.array(), given, key)) {
            KeyValueWriter.text(
                    ResourceTag.ATTRIBUTES, key, Slice.of(2, key.length - 2), texts, values[field.ordinal()], resource);
        }
    }

    /// @param entries a [Slice] with KeyValues, each with a tag of one byte and its key first
    private static boolean contains(byte[] bytes, long entries, byte[] key) {
        for (int at = Slice.at(entries); at < Slice.end(entries);) {
            int length = 0;
            int shift = 0;
            do {
                length |= (bytes[++at] & 0x7F) << shift;
                shift += 7;
            } while (bytes[at] < 0);
            at++;
            if (length >= key.length && bytes[at + 1] == key[1]
                    && Arrays.equals(bytes, at, at + key.length, key, 0, key.length)) {
                return true;
            }
            at += length;
        }
        return false;
    }
}
