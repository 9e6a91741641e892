package io.openwit.wire.otlp;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.Columns;
import io.openwit.wire.columnar.EnvelopeColumns;
import io.openwit.wire.columnar.Fingerprint;
import io.openwit.wire.columnar.IntColumn;
import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.answer.MendReason;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import io.openwit.wire.otlp.wire.Tags.EntityRefTag;
import io.openwit.wire.otlp.wire.Tags.ResourceTag;
import io.openwit.wire.otlp.wire.Tags.ScopeTag;
import io.openwit.wire.otlp.wire.Wire;

/// The resource and the scope of the current rows. Each is read and fingerprinted once. Columns store it with the first
/// row and repeat it for the others. Not thread-safe.
///
/// The fingerprint of a row continues the fingerprint of its scope, which continues the fingerprint of its resource.
/// The tenant is added only when the columns are known. So the resource's hash, which routes the rows, does not depend
/// on the tenant.
final class Envelope {
    /// Followed by [Bytes#SLACK] bytes.
    private static final byte[] SERVICE_NAME = "service.name........".getBytes(US_ASCII);

    /// Longest JSON of entity references that is stored; longer ones are left out.
    private static final int MAX_ENTITIES_BYTES = 64 << 10;

    /// A resource may take 1/2 of a row's room in a message, and a scope 1/4.
    private static final int RESOURCE_SHARE = 2;

    private static final int SCOPE_SHARE = 4;

    /// Smallest share of the room that is left for the row itself: 1/4.
    static final int LEAST_SHARE_OF_ROWS = 4;

    private static final int RESOURCE_TAG = 1;
    private static final int RESOURCE_URL_TAG = 2;
    private static final int ENTITIES_TAG = 3;
    private static final int TENANT_TAG = 4;
    private static final int SCOPE_TAG = 5;
    private static final int SCOPE_URL_TAG = 6;
    private static final int NAME_TAG = 7;
    private static final int VERSION_TAG = 8;

    private final RowState row;
    private final Wire wire;
    private final Fingerprint fingerprint;
    private final AttributeLists resourceAttributes;
    private final AttributeLists scopeAttributes;
    private final Bytes entities = new Bytes(256);

    /// Bytes of the strings and attributes of the resource and of the scope. Columns store them with the first row.
    private int resourceBytes;

    private int scopeBytes;

    /// Longest value that is stored of the resource and of the scope.
    private int longestOfResource;

    private int longestOfScope;

    private boolean hasResource;
    private int resourceDropped;
    private long resourceUrl;
    private int resourceMends;
    private long resourceHash;
    private long resourceHigh;
    private long resourceLow;

    private boolean hasScope;
    private long name;
    private long version;
    private int scopeDropped;
    private long scopeUrl;
    private int scopeMends;
    private long scopeHigh;
    private long scopeLow;

    private int entries;

    Envelope(RowState row) {
        this.row = row;
        wire = row.wire;
        fingerprint = row.fingerprint;
        resourceAttributes = new AttributeLists(row, row.limits.resourceAttributes());
        scopeAttributes = new AttributeLists(row, row.limits.scopeAttributes());
    }

    /// Reads the resource of a ResourceLogs, ResourceSpans or ResourceMetrics.
    ///
    /// @param resource the Resource message, or 0 if there is none
    void readResource(Signal signal, long resource, long url) throws MalformedRequestException {
        row.beginRow();
        hasResource = resource != 0;
        resourceBytes = Slice.length(resource) + Slice.length(url);
        resourceUrl = url;
        resourceDropped = 0;
        resourceAttributes.clear();
        entities.truncate(0);
        int end = Slice.end(resource);
        int p = Slice.at(resource);
        while (p < end) {
            long head = wire.head(p, end);
            p = Wire.behind(head);
            switch (Wire.tag(head)) {
                case ResourceTag.ATTRIBUTES -> p = resourceAttributes.addRun(ResourceTag.ATTRIBUTES, p, end);
                case ResourceTag.DROPPED_ATTRIBUTES_COUNT -> {
                    resourceDropped = (int) wire.varint(p, end);
                    p = wire.next;
                }
                case ResourceTag.ENTITY_REFS -> {
                    long entity = wire.slice(p, end);
                    p = Slice.end(entity);
                    entities.put((byte) (entities.size() == 0 ? '[' : ','));
                    readEntity(Slice.at(entity), p);
                    entities.truncate(Math.min(entities.size(), MAX_ENTITIES_BYTES + 1));
                }
                default -> p = wire.skip(head, end);
            }
        }
        resourceAttributes.end();
        longestOfResource = longestValue(resourceAttributes, resourceBytes, row.limits.maxRowBytes() / RESOURCE_SHARE);
        int before = row.maxValueBytes(longestOfResource);
        resourceAttributes.read();
        row.maxValueBytes(before);
        boolean tooLong = entities.size() > MAX_ENTITIES_BYTES;
        if (tooLong) {
            entities.truncate(0);
            row.mend(MendReason.TRUNCATED);
        } else if (entities.size() > 0) {
            entities.put((byte) ']');
        }
        fingerprint.reset();
        fingerprint.add(signal.code(), (long) RESOURCE_TAG << 32 | (hasResource ? 1 : 0));
        resourceAttributes.addTo(0, fingerprint);
        fingerprint.add(resourceDropped, 0);
        if (tooLong) {
            // They are not stored with the row, but they still distinguish it from other rows.
            row.add(ENTITIES_TAG, resource);
        } else {
            fingerprint.add(ENTITIES_TAG, entities.array(), 0, entities.size());
        }
        row.add(RESOURCE_URL_TAG, url);
        resourceHash = fingerprint.high();
        resourceHigh = fingerprint.stateHigh();
        resourceLow = fingerprint.stateLow();
        resourceMends = row.mends() | resourceAttributes.mends(0);
    }

    /// Limits the values of a resource or scope to a length that leaves room for the rows in a message.
    private int longestValue(AttributeLists attributes, int bytes, int maxBytes) {
        if (bytes <= maxBytes) {
            return row.limits.maxValueBytes();
        }
        row.lengths.clear();
        attributes.addLengths(row.lengths);
        return Math.min(row.lengths.longest(maxBytes), row.limits.maxValueBytes());
    }

    /// Upper limit of the bytes that the resource and the scope take of a row's room in a message.
    int storedBytes() {
        int most = row.limits.maxRowBytes();
        return Math.min(resourceBytes, most / RESOURCE_SHARE) + Math.min(scopeBytes, most / SCOPE_SHARE);
    }

    /// Writes an EntityRef as OTLP's JSON, without its empty members.
    private void readEntity(int from, int end) throws MalformedRequestException {
        entities.put((byte) '{');
        boolean first = true;
        first = entityText(EntityRefTag.SCHEMA_URL, "\"schemaUrl\":", from, end, first);
        first = entityText(EntityRefTag.TYPE, "\"type\":", from, end, first);
        first = entityKeys(EntityRefTag.ID_KEYS, "\"idKeys\":[", from, end, first);
        entityKeys(EntityRefTag.DESCRIPTION_KEYS, "\"descriptionKeys\":[", from, end, first);
        entities.put((byte) '}');
    }

    private boolean entityText(int member, String name, int from, int end, boolean first)
            throws MalformedRequestException {
        long text = 0;
        int p = from;
        while (p < end) {
            long head = wire.head(p, end);
            p = Wire.behind(head);
            if (Wire.tag(head) == member) {
                text = wire.slice(p, end);
                p = Slice.end(text);
            } else {
                p = wire.skip(head, end);
            }
        }
        if (Slice.length(text) == 0) {
            return first;
        }
        entityName(name, first);
        row.values.quoted(text, MAX_ENTITIES_BYTES, entities);
        return false;
    }

    private boolean entityKeys(int member, String name, int from, int end, boolean first)
            throws MalformedRequestException {
        boolean none = true;
        int p = from;
        while (p < end) {
            long head = wire.head(p, end);
            p = Wire.behind(head);
            if (Wire.tag(head) == member) {
                long key = wire.slice(p, end);
                p = Slice.end(key);
                if (none) {
                    entityName(name, first);
                } else {
                    entities.put((byte) ',');
                }
                none = false;
                row.values.quoted(key, MAX_ENTITIES_BYTES, entities);
            } else {
                p = wire.skip(head, end);
            }
        }
        if (!none) {
            entities.put((byte) ']');
        }
        return first && none;
    }

    private void entityName(String name, boolean first) {
        byte[] ascii = name.getBytes(US_ASCII);
        if (!first) {
            entities.put((byte) ',');
        }
        entities.put(ascii, 0, ascii.length);
    }

    /// Hash of the resource's content, without the tenant.
    long resourceHash() {
        return resourceHash;
    }

    /// Reads the scope of a ScopeLogs, ScopeSpans or ScopeMetrics for the rows of a tenant.
    ///
    /// @param scope the InstrumentationScope message, or 0 if there is none
    void readScope(Columns columns, long scope, long url) throws MalformedRequestException {
        row.beginRow();
        hasScope = scope != 0;
        scopeBytes = Slice.length(scope) + Slice.length(url);
        scopeUrl = url;
        scopeDropped = 0;
        name = 0;
        version = 0;
        scopeAttributes.clear();
        int end = Slice.end(scope);
        int p = Slice.at(scope);
        while (p < end) {
            long head = wire.head(p, end);
            p = Wire.behind(head);
            switch (Wire.tag(head)) {
                case ScopeTag.NAME -> {
                    name = wire.slice(p, end);
                    p = Slice.end(name);
                }
                case ScopeTag.VERSION -> {
                    version = wire.slice(p, end);
                    p = Slice.end(version);
                }
                case ScopeTag.ATTRIBUTES -> p = scopeAttributes.addRun(ScopeTag.ATTRIBUTES, p, end);
                case ScopeTag.DROPPED_ATTRIBUTES_COUNT -> {
                    scopeDropped = (int) wire.varint(p, end);
                    p = wire.next;
                }
                default -> p = wire.skip(head, end);
            }
        }
        scopeAttributes.end();
        longestOfScope = longestValue(scopeAttributes, scopeBytes, row.limits.maxRowBytes() / SCOPE_SHARE);
        int before = row.maxValueBytes(longestOfScope);
        scopeAttributes.read();
        row.maxValueBytes(before);
        fingerprint.resume(resourceHigh, resourceLow);
        byte[] tenant = columns.tenantBytes();
        fingerprint.add(TENANT_TAG, tenant, 0, tenant.length - Bytes.SLACK);
        fingerprint.add((long) SCOPE_TAG << 32 | (hasScope ? 1 : 0), scopeDropped);
        row.add(NAME_TAG, name);
        row.add(VERSION_TAG, version);
        scopeAttributes.addTo(0, fingerprint);
        row.add(SCOPE_URL_TAG, url);
        scopeHigh = fingerprint.stateHigh();
        scopeLow = fingerprint.stateLow();
        scopeMends = row.mends() | scopeAttributes.mends(0);
        entries = resourceAttributes.stored(0) + scopeAttributes.stored(0);
    }

    /// With [#low], the fingerprint state from which the rows of this scope continue.
    long high() {
        return scopeHigh;
    }

    long low() {
        return scopeLow;
    }

    /// Stores the resource of the next row, which is the first row with this resource in these columns.
    void storeResource(Columns columns) {
        EnvelopeColumns out = columns.envelope();
        long mendedBefore = columns.mendedTexts();
        int before = row.maxValueBytes(longestOfResource);
        resourceAttributes.storeService(out.serviceName, SERVICE_NAME);
        resourceAttributes.store(out.resource, out.resourceTypes);
        row.maxValueBytes(before);
        dropped(out.resourceDropped, hasResource, resourceDropped, resourceAttributes);
        row.append(out.resourceSchemaUrl, resourceUrl);
        out.resourceEntityRefs.appendOrNull(entities.array(), 0, entities.size());
        if (columns.mendedTexts() != mendedBefore) {
            resourceMends |= MendReason.UTF8.bit();
        }
    }

    /// Stores the scope of the next row, which is the first row with this scope in these columns.
    void storeScope(Columns columns) {
        EnvelopeColumns out = columns.envelope();
        long mendedBefore = columns.mendedTexts();
        row.append(out.scopeName, name);
        row.append(out.scopeVersion, version);
        int before = row.maxValueBytes(longestOfScope);
        scopeAttributes.store(out.scope, out.scopeTypes);
        row.maxValueBytes(before);
        dropped(out.scopeDropped, hasScope, scopeDropped, scopeAttributes);
        row.append(out.scopeSchemaUrl, scopeUrl);
        if (columns.mendedTexts() != mendedBefore) {
            scopeMends |= MendReason.UTF8.bit();
        }
    }

    int resourceBytes() {
        return resourceBytes;
    }

    int scopeBytes() {
        return scopeBytes;
    }

    /// Whether the resource or the scope exceeds a limit, and the limits say that its rows are rejected.
    boolean isRejected() {
        return !row.limits.truncate() && ((resourceMends | scopeMends) & MendReason.TRUNCATED.bit()) != 0;
    }

    /// What was mended in the resource and the scope, one bit for each [MendReason]. It counts for each row. Complete
    /// only after both have been stored.
    int mends() {
        return resourceMends | scopeMends;
    }

    /// Number of attributes of the resource and the scope, which are stored with each row.
    int entries() {
        return entries;
    }

    /// Stores the number of dropped attributes, or null if the request has no such message.
    private static void dropped(IntColumn column, boolean there, int received, AttributeLists attributes) {
        if (there) {
            column.append(received + attributes.dropped(0));
        } else {
            column.appendNull();
        }
    }
}
