package io.openwit.otlp.decode;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import io.openwit.columnar.DictColumn;
import io.openwit.columnar.FingerprintHasher;
import io.openwit.columnar.IntColumn;
import io.openwit.columnar.MapColumn;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.ResourceScopeColumns;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpTags.EntityRefTag;
import io.openwit.encoding.OtlpTags.KeyValueTag;
import io.openwit.encoding.OtlpTags.ResourceTag;
import io.openwit.encoding.OtlpTags.ScopeTag;
import io.openwit.encoding.ProtobufReader;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.CorrectionReason;
import io.openwit.otlp.shaping.AddedAttributes;
import io.openwit.otlp.shaping.RecentResources;
import io.openwit.rules.AttributeOwner;
import io.openwit.rules.RowRules;
import io.openwit.rules.redact.FieldNameRedactionHint;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The resource and the scope of the current rows. Each is read and fingerprinted once. Columns store it with the first
/// row and repeat it for the others. Not thread-safe.
///
/// The fingerprint of a row continues the fingerprint of its scope, which continues the fingerprint of its resource.
/// The tenant is added only when the columns are known. So the resource's hash, which routes the rows, does not depend
/// on the tenant.
///
/// A resource is exempt from `validation.max_attributes`, but may have only 128 attributes if the rows of its request
/// would otherwise take too much memory.
final class ResourceAndScope {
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

    private final RequestReaderState row;
    private final ProtobufReader protobuf;
    private final FingerprintHasher fingerprint;
    private final Level resource;
    private final Level scope;

    private final Bytes entities = new Bytes(256);
    private AddedAttributes added = AddedAttributes.NONE;
    private long resourceHash;
    private int resourceAttributes;

    /// The current Resource; 0 if there is none.
    private long resourceMessage;

    /// Why the resource does not fit the operator's schema; null if it fits.
    private @Nullable SchemaViolation violation;

    /// The keys of the resource that the schema declares for rows; null until [#hasKeyOfRows] needs them.
    private @Nullable Set<String> keysOfRows;

    private final RecentResources recent = new RecentResources();

    /// The entry of the current resource; null if it is not remembered.
    private RecentResources.@Nullable Entry remembered;

    /// The current Resource if only its entry has been read; otherwise 0.
    private long unparsed;

    /// Changes when a resource may give other results than before.
    private long context = 1;

    private Signal signal = Signal.LOGS;
    private RowRules rules = RowRules.NONE;
    private boolean hasOwnContext;

    private long name;
    private long version;
    private int entries;

    ResourceAndScope(RequestReaderState row) {
        this.row = row;
        protobuf = row.protobuf;
        fingerprint = row.fingerprint;
        resource = new Level(row.limits.resourceAttributes(), RESOURCE_SHARE, AttributeOwner.RESOURCE);
        scope = new Level(row.limits.scopeAttributes(), SCOPE_SHARE, AttributeOwner.OTHER);
    }

    /// Begins a request.
    ///
    /// @param addsAttributes whether resources get [AddedAttributes], which are valid for one request
    void open(Signal ofRequest, RowRules next, boolean addsAttributes) {
        boolean needsOwnContext = addsAttributes || row.isRedacted;
        if (ofRequest != signal || needsOwnContext || hasOwnContext || !next.equals(rules)) {
            context++;
        }
        signal = ofRequest;
        rules = next;
        hasOwnContext = needsOwnContext;
    }

    /// Reads the resource of a ResourceLogs, ResourceSpans or ResourceMetrics.
    ///
    /// @param message the Resource message, or 0 if there is none
    /// @param hasFewRows whether it is worth remembering
    void readResource(long message, long url, AddedAttributes ofRules, boolean hasFewRows)
            throws MalformedRequestException {
        added = ofRules;
        resourceMessage = message;
        violation = null;
        keysOfRows = null;
        // The redactor counts what it finds.
        boolean remembers = hasFewRows && message != 0 && Slice.length(message) <= RecentResources.MAX_BYTES
                && url == 0 && !row.redactor.isOn();
        RecentResources.Entry entry =
                remembers ? recent.entryOf(protobuf.bytes(), Slice.at(message), Slice.length(message)) : null;
        remembered = entry;
        if (entry == null || entry.context != context || entry.added != ofRules) {
            parseResource(message, url, ofRules);
            violation = row.rules.ofResources().canReject() ? resource.attributes.checkAsResource() : null;
            // Only a resource that fits is remembered, so a remembered one needs no check.
            remembered = violation == null ? entry : null;
            remember(0, 0);
            return;
        }
        unparsed = message;
        resource.bytes = Slice.length(message) + ofRules.bytes;
        resource.high = entry.high;
        resource.low = entry.low;
        resource.corrections = entry.corrections;
        resourceHash = entry.hash;
        resourceAttributes = entry.storedAttributes;
    }

    private void remember(long generation, int index) {
        if (remembered instanceof RecentResources.Entry entry) {
            entry.context = context;
            entry.added = added;
            entry.high = resource.high;
            entry.low = resource.low;
            entry.corrections = resource.corrections;
            entry.hash = resourceHash;
            entry.storedAttributes = resourceAttributes;
            entry.generation = generation;
            entry.index = index;
        }
    }

    private void parseResource(long message, long url, AddedAttributes ofRules) throws MalformedRequestException {
        unparsed = 0;
        resource.begin(message, url);
        resource.bytes += ofRules.bytes;
        entities.truncate(0);
        int end = Slice.end(message);
        int p = Slice.at(message);
        while (p < end) {
            long head = protobuf.head(p, end);
            p = ProtobufReader.behind(head);
            switch (ProtobufReader.tag(head)) {
                case ResourceTag.ATTRIBUTES -> p = resource.attributes.addRun(ResourceTag.ATTRIBUTES, p, end);
                case ResourceTag.DROPPED_ATTRIBUTES_COUNT -> {
                    resource.dropped = (int) protobuf.varint(p, end);
                    p = protobuf.next;
                }
                case ResourceTag.ENTITY_REFS -> {
                    long entity = protobuf.slice(p, end);
                    p = Slice.end(entity);
                    entities.put((byte) (entities.size() == 0 ? '[' : ','));
                    readEntity(entity);
                    entities.truncate(Math.min(entities.size(), MAX_ENTITIES_BYTES + 1));
                }
                default -> p = protobuf.skip(head, end);
            }
        }
        resource.readAttributes(ofRules);
        boolean tooLong = entities.size() > MAX_ENTITIES_BYTES;
        if (tooLong) {
            entities.truncate(0);
            row.correct(CorrectionReason.TRUNCATED);
        } else if (entities.size() > 0) {
            entities.put((byte) ']');
        }
        fingerprint.reset();
        fingerprint.add(signal.code(), (long) RESOURCE_TAG << 32 | (resource.isPresent ? 1 : 0));
        resource.attributes.addTo(0, fingerprint);
        fingerprint.add(resource.dropped, 0);
        if (tooLong) {
            // They are not stored with the row, but they still distinguish it from other rows.
            row.add(ENTITIES_TAG, message);
        } else {
            fingerprint.add(ENTITIES_TAG, entities.array(), 0, entities.size());
        }
        row.add(RESOURCE_URL_TAG, url);
        resourceHash = fingerprint.high();
        resource.end();
        resourceAttributes = resource.attributes.stored(0);
        if (entities.size() > 0) {
            followStoredKeys(resource.attributes.changedNames(0));
        }
    }

    /// Comes after the fingerprint, which does not depend on the rules.
    private void followStoredKeys(Map<String, Optional<String>> changed) {
        if (!changed.isEmpty()) {
            byte[] json = EntityReferences.withKeys(new String(entities.array(), 0, entities.size(), UTF_8),
                    key -> changed.getOrDefault(key, Optional.of(key))).orElse("").getBytes(UTF_8);
            entities.truncate(0);
            if (json.length > MAX_ENTITIES_BYTES) {
                resource.corrections |= CorrectionReason.TRUNCATED.bit();
            } else {
                entities.put(json, 0, json.length);
            }
        }
    }

    /// Upper limit of the bytes that the resource and the scope take of a row's room in a message.
    int storedBytes() {
        return Math.min(resource.bytes, resource.maxBytes) + Math.min(scope.bytes, scope.maxBytes);
    }

    /// Writes an EntityRef as OTLP's JSON, without its empty members.
    private void readEntity(long entity) throws MalformedRequestException {
        entities.put((byte) '{');
        entityText(EntityRefTag.SCHEMA_URL, "\"schemaUrl\":", entity);
        entityText(EntityRefTag.TYPE, "\"type\":", entity);
        entityKeys(EntityRefTag.ID_KEYS, "\"idKeys\":[", entity);
        entityKeys(EntityRefTag.DESCRIPTION_KEYS, "\"descriptionKeys\":[", entity);
        entities.put((byte) '}');
    }

    private void entityText(int tag, String member, long entity) throws MalformedRequestException {
        long last = 0;
        for (long text = protobuf.first(tag, entity); text != 0; text = protobuf.after(text, tag, entity)) {
            last = text;
        }
        if (Slice.length(last) != 0) {
            entityString(member, last);
        }
    }

    private void entityKeys(int tag, String member, long entity) throws MalformedRequestException {
        long first = protobuf.first(tag, entity);
        for (long key = first; key != 0; key = protobuf.after(key, tag, entity)) {
            entityString(key == first ? member : "", key);
        }
        if (first != 0) {
            entities.put((byte) ']');
        }
    }

    private void entityString(String prefix, long text) {
        if (entities.array[entities.size - 1] != '{') {
            entities.put((byte) ',');
        }
        entities.put(prefix.getBytes(US_ASCII), 0, prefix.length());
        row.values.quoted(text, MAX_ENTITIES_BYTES, entities);
    }

    /// What the rules have added to the resource.
    AddedAttributes added() {
        return added;
    }

    @Nullable
    SchemaViolation violation() {
        return violation;
    }

    /// Whether the resource has a key that the schema declares for rows. It reads the wire, because the attributes of a
    /// remembered resource are not parsed.
    boolean hasKeyOfRows(String key) throws MalformedRequestException {
        if (keysOfRows == null) {
            keysOfRows = new HashSet<>();
            long[] sent = AddedAttributes.defaultsIn(protobuf, resourceMessage).entries;
            for (long entry : Longs.concat(sent, added.entries)) {
                String each = StoredKeyNames.text(protobuf.bytes(), protobuf.first(KeyValueTag.KEY, entry));
                if (row.rules.ofRows().of(each).declared() != null) {
                    keysOfRows.add(each);
                }
            }
        }
        return keysOfRows.contains(key);
    }

    /// Hash of the resource's content as it was sent, without the tenant.
    long resourceHash() {
        return resourceHash;
    }

    /// Reads the scope of a ScopeLogs, ScopeSpans or ScopeMetrics.
    ///
    /// @param message the InstrumentationScope message, or 0 if there is none
    void readScope(long message, long url) throws MalformedRequestException {
        scope.begin(message, url);
        name = 0;
        version = 0;
        int end = Slice.end(message);
        int p = Slice.at(message);
        while (p < end) {
            long head = protobuf.head(p, end);
            p = ProtobufReader.behind(head);
            switch (ProtobufReader.tag(head)) {
                case ScopeTag.NAME -> {
                    name = protobuf.slice(p, end);
                    p = Slice.end(name);
                }
                case ScopeTag.VERSION -> {
                    version = protobuf.slice(p, end);
                    p = Slice.end(version);
                }
                case ScopeTag.ATTRIBUTES -> p = scope.attributes.addRun(ScopeTag.ATTRIBUTES, p, end);
                case ScopeTag.DROPPED_ATTRIBUTES_COUNT -> {
                    scope.dropped = (int) protobuf.varint(p, end);
                    p = protobuf.next;
                }
                default -> p = protobuf.skip(head, end);
            }
        }
        scope.readAttributes(AddedAttributes.NONE);
        scope.end();
    }

    /// Continues the fingerprint of the resource with the tenant of the columns, and with the scope.
    void fingerprintScope(OpenBatchColumns columns) {
        fingerprint.resume(resource.high, resource.low);
        byte[] tenant = columns.tenantBytes();
        fingerprint.add(TENANT_TAG, tenant, 0, tenant.length - Bytes.SLACK);
        fingerprint.add((long) SCOPE_TAG << 32 | (scope.isPresent ? 1 : 0), scope.dropped);
        row.add(NAME_TAG, name);
        row.add(VERSION_TAG, version);
        scope.attributes.addTo(0, fingerprint);
        row.add(SCOPE_URL_TAG, scope.url);
        scope.high = fingerprint.stateHigh();
        scope.low = fingerprint.stateLow();
        entries = resourceAttributes + scope.attributes.stored(0);
    }

    /// With [#low], the fingerprint state from which the rows of this scope continue.
    long high() {
        return scope.high;
    }

    long low() {
        return scope.low;
    }

    /// Reads a remembered resource after all, unless these columns have it. Call this between two rows, before
    /// [#storeResource].
    void prepareResource(OpenBatchColumns columns) throws MalformedRequestException {
        if (unparsed != 0 && remembered != null && remembered.generation != columns.generation()) {
            parseResource(unparsed, 0, added);
        }
    }

    /// Stores the resource of the next row, which differs from that of the row before it in these columns.
    void storeResource(OpenBatchColumns columns) {
        ResourceScopeColumns out = columns.envelope();
        if (remembered != null && remembered.generation == columns.generation()) {
            out.copyResource(remembered.index);
            return;
        }
        long correctedBefore = columns.correctedTexts();
        int before = row.maxValueBytes(resource.longest);
        resource.attributes.storeService(out.serviceName, SERVICE_NAME);
        row.maxValueBytes(before);
        resource.store(out.resource, out.resourceTypes, out.resourceDropped, out.resourceSchemaUrl);
        out.resourceEntityRefs.appendOrNull(entities.array(), 0, entities.size());
        if (columns.correctedTexts() != correctedBefore) {
            resource.corrections |= CorrectionReason.UTF8.bit();
        }
        remember(columns.generation(), out.resource.count() - 1);
    }

    /// Stores the scope of the next row, which is the first row with this scope in these columns.
    void storeScope(OpenBatchColumns columns) {
        ResourceScopeColumns out = columns.envelope();
        long correctedBefore = columns.correctedTexts();
        row.names.append(out.scopeName, name, FieldNameRedactionHint.NONE);
        row.names.append(out.scopeVersion, version, FieldNameRedactionHint.TECHNICAL);
        scope.store(out.scope, out.scopeTypes, out.scopeDropped, out.scopeSchemaUrl);
        if (columns.correctedTexts() != correctedBefore) {
            scope.corrections |= CorrectionReason.UTF8.bit();
        }
    }

    int resourceBytes() {
        return resource.bytes;
    }

    int scopeBytes() {
        return scope.bytes;
    }

    /// Whether the resource or the scope exceeds a limit, and the limits say that its rows are rejected.
    boolean isRejected() {
        return !row.limits.truncate() && (corrections() & CorrectionReason.TRUNCATED.bit()) != 0;
    }

    /// What was corrected in the resource and the scope, one bit for each [CorrectionReason]. It counts for each row.
    /// Complete only after both have been stored.
    int corrections() {
        return resource.corrections | scope.corrections;
    }

    /// Number of attributes of the resource and the scope, which are stored with each row.
    int entries() {
        return entries;
    }

    /// What a resource and a scope have in common.
    private final class Level {
        final AttributeListCollector attributes;
        final int maxBytes;

        boolean isPresent;
        long url;
        int dropped;
        int corrections;

        /// Bytes of the strings and attributes. Columns store them with the first row.
        int bytes;

        /// Longest value that is stored.
        int longest;

        /// The state of the fingerprint after this level.
        long high;
        long low;

        Level(int maxAttributes, int share, AttributeOwner owner) {
            attributes = new AttributeListCollector(row, maxAttributes, owner);
            maxBytes = row.limits.maxRowBytes() / share;
        }

        void begin(long message, long schemaUrl) {
            row.beginRow();
            isPresent = message != 0;
            bytes = Slice.length(message) + Slice.length(schemaUrl);
            url = schemaUrl;
            dropped = 0;
            attributes.clear();
        }

        /// Limits the values to a length that leaves room for the rows in a message, and reads them.
        void readAttributes(AddedAttributes ofRules) throws MalformedRequestException {
            attributes.end(ofRules);
            longest = row.limits.maxValueBytes();
            if (bytes > maxBytes) {
                row.lengths.clear();
                attributes.entries.addLengths(row.lengths);
                longest = Math.min(row.lengths.longest(maxBytes), longest);
            }
            int before = row.maxValueBytes(longest);
            attributes.read();
            row.maxValueBytes(before);
        }

        void end() {
            high = fingerprint.stateHigh();
            low = fingerprint.stateLow();
            corrections = row.corrections() | attributes.corrections(0);
        }

        /// The number of dropped attributes is null if the request has no such message.
        void store(MapColumn map, DictColumn types, IntColumn droppedCounts, DictColumn urls) {
            int before = row.maxValueBytes(longest);
            attributes.store(map, types);
            row.maxValueBytes(before);
            // Without a number, an output would leave out the message with the added attributes.
            if (isPresent || attributes.stored(0) > 0) {
                droppedCounts.append(dropped + attributes.dropped(0));
            } else {
                droppedCounts.appendNull();
            }
            row.names.append(urls, url, FieldNameRedactionHint.NONE);
        }
    }
}
