package io.openwit.otlp.decode;

import io.openwit.columnar.FingerprintHasher;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.OpenBatchProvider;
import io.openwit.columnar.RowBlockMetadata;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.CorrectionReason;
import io.openwit.otlp.answer.RejectReason;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.shaping.AddedAttributes;
import io.openwit.rules.RowRules;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Collects the rows of one request and stores them in columns. The reader reads and checks rows one by one and keeps
/// them in a block. The block is then stored column by column: a short loop over values of one type takes a fraction of
/// the time that writing row by row takes. Not thread-safe.
///
/// ```
/// long message = rows.admit(…);      what the rules leave of the row, if anything
/// int row = rows.begin(length);      where the reader keeps the row's fields
/// …                                  read, check
/// rows.end(matchesAlone, time, …);   the row joins the block, or is rejected and removed
/// ```
///
/// All rows of a block go to the same columns. They may have different resources and scopes. A block is stored when it
/// is full, before a change of anything else that its rows share, and at the end of a request.
final class RowBlockCollector {
    /// Most rows in a block.
    static final int ROWS = 32;

    /// Most OTLP bytes in a block. They limit the memory that the readers need for its rows.
    private static final int BLOCK_BYTES = 256 << 10;

    /// The rows of a request may take this many times the request's size in memory, because small rows grow.
    /// [#MIN_REQUEST_WEIGHT] is always allowed.
    private static final long MAX_GROWTH = 4;

    private static final long MIN_REQUEST_WEIGHT = 64 << 20;

    /// A rule for secrets may replace a single byte of a value by the name of its kind and a hash.
    private static final int REPLACED_GROWTH = 256;

    /// In an entry up to this size, the resource is a large part of the work.
    private static final int FEW_ROWS_BYTES = 4 << 10;

    private final RequestReaderState row;
    private final ResourceAndScope resourceAndScope;
    private final FingerprintHasher fingerprint;

    /// The rows. Each has a number of entries: those of its resource, of its scope, and those set by [#share].
    private final RowBlockMetadata block = new RowBlockMetadata(ROWS);

    /// For each row: the state of its fingerprint, which the reader continues.
    final long[] high = block.high;

    final long[] low = block.low;
    final long[] recordTimes = block.recordTimes;

    private final int[] corrections = new int[ROWS];

    /// For each row: its message.
    private final long[] messages = new long[ROWS];

    /// Number of rows whose attributes have been checked against the operator's schema.
    private int validated;
    private int blockBytes;

    /// At most [#BLOCK_BYTES], and smaller than any row that must be cut. So such a row has a block to itself.
    private final int maxBlockBytes;

    /// A section that would exceed this weight with the next row gets no more rows.
    private final long maxFullBytes;

    /// Largest row of the current scope that fits in a message with its resource and scope.
    private int maxRowBytes;

    /// The weight that the block adds to [OpenBatchColumns#partBytes].
    private long weight;

    /// Weight of all rows of the request. Its parts stay in memory until it has been read.
    private long requestWeight;

    private long maxRequestWeight;

    /// The first row whose resource and scope are not stored yet. It and all later rows have the current ones.
    private int runFrom;

    /// Number of entries, and their bytes, that each row of the block has in addition to those of its resource and
    /// scope.
    private int sharedEntries;

    private int sharedBytes;

    /// Null unless rules parse, discard or set something in this request.
    private @Nullable RowShaper shaper;

    /// What each resource gets without a [#shaper].
    private AddedAttributes defaults = AddedAttributes.NONE;

    /// What each row gets of its Kafka record.
    private AddedAttributes ofRecord = AddedAttributes.NONE;

    private @Nullable OtlpRowReader reader;
    private @Nullable OpenBatchProvider target;
    private @Nullable RequestRowOutcomes result;
    private @Nullable OpenBatchColumns columns;

    /// Whether [#columns] are the ones for the current resource.
    private boolean isRouted;

    /// The hash of the last resource that was routed. Undefined if [#columns] is null.
    private long routedHash;

    /// Length of the current resource's entry, with its rows.
    private int entryBytes;

    private boolean scopeRead;

    /// Whether [#resourceAndScope] has the current scope, perhaps from an equal one before it.
    private boolean scopeParsed;

    /// Whether the last stored row has the current resource (and the current scope) in the same columns, so that they
    /// can be repeated.
    private boolean resourceStored;

    private boolean scopeStored;
    private boolean sharedStored;

    /// Length of the open row's message, with what the rules add.
    private int rowBytes;

    /// Where the rows begin that a rule for secrets has made too long. That shows only when a row is in the columns, so the
    /// request is read again without them. Empty if the limits say that rows are cut.
    final Set<Integer> grownRows = new HashSet<>();

    /// End of the last row. The bytes between it and the next row count as part of the next row.
    private int chargedTo;

    RowBlockCollector(RequestReaderState row) {
        this.row = row;
        resourceAndScope = new ResourceAndScope(row);
        fingerprint = row.fingerprint;
        maxFullBytes = row.limits.maxPartBytes() - OpenBatchColumns.ROW_BYTES;
        maxBlockBytes = Math.min(BLOCK_BYTES, row.limits.maxRowBytes() / ResourceAndScope.LEAST_SHARE_OF_ROWS);
    }

    /// @param offset where the request begins
    /// @param length length of the request
    void open(OtlpRowReader reader, OpenBatchProvider target, RequestRowOutcomes result, int offset, int length) {
        requestWeight = 0;
        maxRequestWeight = Math.max(MIN_REQUEST_WEIGHT, MAX_GROWTH * length);
        this.reader = reader;
        this.target = target;
        this.result = result;
        columns = null;
        chargedTo = offset;
        Arrays.fill(recordTimes, 0);
        scopeParsed = false;
        sharedEntries = 0;
        sharedBytes = 0;
        forget(ROWS);
    }

    /// Sets the rules for the rows of the open request.
    void shapeWith(Signal signal, @Nullable RowShaper next, RowRules rules) throws MalformedRequestException {
        shaper = next;
        if (next != null) {
            next.open(rules, result().rules());
        }
        long service = row.sent.defaultResource;
        defaults = service == 0 ? AddedAttributes.NONE : AddedAttributes.defaultsIn(row.protobuf, service);
        resourceAndScope.open(signal, rules, next != null || service != 0);
    }

    /// Clears the block after it has been stored, or before a new request.
    private void forget(int rows) {
        reader().clear(rows);
        block.truncate(0);
        blockBytes = 0;
        weight = 0;
        runFrom = 0;
        validated = 0;
    }

    void close() {
        if (shaper != null) {
            shaper.close();
        }
        reader = null;
        target = null;
        result = null;
        columns = null;
    }

    /// Sets [RowBlockMetadata#record] and [UndecodedRow#recordAttributes] for the following rows.
    void record(int distance, long attributes) throws MalformedRequestException {
        block.record = distance;
        row.sent.recordAttributes = attributes;
        ofRecord = Slice.length(attributes) == 0 ? AddedAttributes.NONE
                : AddedAttributes.defaultsIn(row.protobuf, attributes);
    }

    /// Sets the resource of the following rows.
    ///
    /// @param length length of the resource's entry, with its rows
    void resource(long resource, long url, int length) throws MalformedRequestException {
        entryBytes = length;
        row.sent.resource = resource;
        row.sent.resourceUrl = url;
        row.sent.resources++;
        readResource();
        isRouted = false;
    }

    private void readResource() throws MalformedRequestException {
        endScope();
        resourceAndScope.readResource(
                row.sent.resource, row.sent.resourceUrl, shaper == null ? defaults : shaper.ofResource(),
                entryBytes <= FEW_ROWS_BYTES);
        resourceStored = false;
        scopeRead = false;
    }

    /// Sets the scope of the following rows. It is read with the first of them.
    void scope(long scope, long url) throws MalformedRequestException {
        endScope();
        scopeParsed = scopeParsed && areEqual(scope, row.sent.scope) && areEqual(url, row.sent.scopeUrl);
        row.sent.scope = scope;
        row.sent.scopeUrl = url;
        row.sent.scopes++;
        scopeRead = false;
        scopeStored &= scopeParsed;
    }

    private boolean areEqual(long one, long other) {
        byte[] bytes = row.protobuf.bytes();
        return one == other || one != 0 && other != 0
                && Arrays.equals(bytes, Slice.at(one), Slice.end(one), bytes, Slice.at(other), Slice.end(other));
    }

    /// Ends the rows of the current scope. If some do not fit the operator's schema, the others are stored at once,
    /// because the reader keeps the memory of removed rows until the block is cleared.
    private void endScope() throws MalformedRequestException {
        int rows = block.count();
        validate();
        if (block.count() < rows) {
            store();
        }
        endRun();
    }

    /// Whether the current scope has had a row.
    boolean scopeRead() {
        return scopeRead;
    }

    /// Applies `parse`, `discard` and `set` to the next row.
    ///
    /// @return the [Slice] of the message to read, or [RowShaper#DISCARDED]
    long admit(int from, int end) throws MalformedRequestException {
        long sent = Slice.of(from, end - from);
        if (shaper != null) {
            return shape(shaper, sent);
        }
        chargedTo -= ofRecord.bytes;
        return sent;
    }

    private long shape(RowShaper rules, long sent) throws MalformedRequestException {
        long message = rules.shape(sent);
        if (message == RowShaper.DISCARDED) {
            chargedTo += Slice.length(sent);
            return message;
        }
        chargedTo -= Math.max(0, Slice.length(message) - Slice.length(sent)) + rules.ofRow().bytes;
        if (rules.ofResource() != resourceAndScope.added()) {
            readResource();
        }
        return message;
    }

    /// What the rules and its Kafka record add to the row that [#admit] has returned.
    AddedAttributes added() {
        return shaper == null ? ofRecord : shaper.ofRow();
    }

    /// Begins a row. A row that is larger than the limit of a block has a block to itself.
    ///
    /// @param messageBytes length of the row's message
    /// @return its index in the block, 0 to [#ROWS] - 1
    int begin(int messageBytes) throws MalformedRequestException {
        int length = messageBytes + added().bytes;
        rowBytes = length;
        if (block.count() == ROWS || blockBytes + length > maxBlockBytes) {
            store();
        }
        if (block.count() == 0) {
            // The row before may have been cut. Such a row is alone in its block.
            row.maxValueBytes(row.limits.maxValueBytes());
        }
        if (!isRouted) {
            route();
        }
        if (columns().sectionBytes() + weight + length > maxFullBytes) {
            endPiece();
        }
        if (!resourceStored) {
            resourceAndScope.prepareResource(columns());
        }
        if (!scopeParsed) {
            resourceAndScope.readScope(row.sent.scope, row.sent.scopeUrl);
            scopeParsed = true;
        }
        if (!scopeRead) {
            resourceAndScope.fingerprintScope(columns());
            scopeRead = true;
            maxRowBytes = row.limits.maxRowBytes() - resourceAndScope.storedBytes();
        }
        row.beginRow();
        if (resourceAndScope.isRejected()) {
            row.reject(RejectReason.LIMIT_EXCEEDED);
        }
        return block.count();
    }

    /// Whether the open row must be cut to fit in a message. Such a row is alone in its block.
    boolean isTooLarge() {
        return rowBytes > maxRowBytes;
    }

    /// Limits the length of values so that the row fits in a message. [RequestReaderState#lengths] has the lengths of
    /// its values.
    void cutLongest() {
        int longest = row.lengths.longest(maxRowBytes);
        row.maxValueBytes(Math.min(longest, row.limits.maxValueBytes()));
    }

    /// Finds the columns for the rows of the current resource.
    private void route() throws MalformedRequestException {
        long hash = target().routingHash(resourceAndScope.resourceHash());
        if (!target().hasSections()) {
            OpenBatchColumns chosen = target().columnsFor(hash);
            if (chosen != columns) {
                moveTo(chosen);
            }
        } else if (columns == null || hash != routedHash) {
            // A block never has rows of two sections, because rows can still be rejected when it is stored.
            store();
            moveTo(target().sectionFor(hash, maxFullBytes - entryBytes));
        }
        routedHash = hash;
        isRouted = true;
        scopeRead = false;
    }

    /// Begins a new piece of the part, unless the section is still empty.
    private void endPiece() throws MalformedRequestException {
        if (columns().sectionBytes() + weight == 0) {
            return;
        }
        // The full piece must get its last rows before the next piece begins.
        store();
        if (columns().sectionBytes() == 0) {
            return; // all its rows were rejected
        }
        moveTo(target().nextPiece(columns(), routedHash));
    }

    private void moveTo(OpenBatchColumns next) throws MalformedRequestException {
        store();
        columns = next;
        resourceStored = false;
        scopeStored = false;
        sharedStored = false;
    }

    /// Sets what the following rows share in addition to their resource and scope, and stores the block before.
    ///
    /// @param entries number of shared entries
    /// @param bytes their length; they are stored again in each part
    void share(int entries, int bytes) throws MalformedRequestException {
        store();
        sharedEntries = entries;
        sharedBytes = bytes;
        sharedStored = false;
    }

    /// Whether the row before the block has the same shared entries, so that they can be repeated.
    boolean sharedStored() {
        return sharedStored;
    }

    /// Sets the fingerprint to the state from which the rows of the current scope continue.
    void resumeScope() {
        fingerprint.resume(resourceAndScope.high(), resourceAndScope.low());
    }

    /// Ends the open row. It joins the block unless it was rejected.
    ///
    /// @param matchesAlone whether the row has an identity, so that it is recognised as a duplicate on its own
    /// @param time nanoseconds since 1970; 0 if the row has no time
    /// @param from where the row's message begins
    /// @param end where it ends
    void end(boolean matchesAlone, long time, int from, int end) throws MalformedRequestException {
        end(matchesAlone, time, resourceAndScope.high(), resourceAndScope.low(), from, end);
    }

    /// Ends a row whose fingerprint does not continue from the state of its scope.
    void end(boolean matchesAlone, long time, long stateHigh, long stateLow, int from, int end)
            throws MalformedRequestException {
        int length = end - chargedTo;
        chargedTo = end;
        row.checkAge(time);
        if (!grownRows.isEmpty() && grownRows.contains(from)) {
            row.reject(RejectReason.LIMIT_EXCEEDED);
        }
        RejectReason rejected = row.rejected();
        if (rejected != null) {
            reader().check(block.count(), Slice.of(from, end - from));
            reader().truncate(block.count());
            // The answer and the dead letter name one time for each reason, however many rows are rejected.
            boolean isFirst = result().rejected(rejected) == 0;
            String detail = isFirst || result().namesNextRow() ? row.detail(rejected) : "";
            result().reject(rejected, 1, isFirst ? detail : "");
            noteRejected(Slice.of(from, end - from), time, detail);
            return;
        }
        int entries = resourceAndScope.entries() + sharedEntries;
        corrections[block.count()] = row.corrections();
        messages[block.count()] = Slice.of(from, end - from);
        block.add(stateHigh, stateLow, matchesAlone, time, length, entries);
        blockBytes += length;
        long itsWeight = OpenBatchColumns.weight(length, entries);
        weight += itsWeight;
        charge(itsWeight);
        if (!row.limits.truncate() && mayExceed(rowBytes)) {
            // Storing the block shows whether the row exceeds a limit. Only the last row of a block can do so then.
            store();
        }
    }

    /// A log or span without a time of its own has that of its arrival, which identifies nothing.
    private void noteRejected(long message, long time, String detail) {
        long own = time == row.arrivalNanos ? 0 : row.inRange(time);
        row.leftOutTimes.see(own, 0);
        result().noteRow(message, own, detail);
    }

    /// Counts bytes that stay in memory until the request has been read.
    private void charge(long bytes) throws LargeRequestException {
        requestWeight += bytes;
        row.arrayLimits.ofRequest(requestWeight);
        if (requestWeight > maxRequestWeight) {
            throw new LargeRequestException("the rows of the request take more than " + maxRequestWeight
                    + " bytes of memory: send fewer rows in a request");
        }
    }

    /// Whether the last row of the block may exceed a limit. The JSON of a value has at most
    /// [AnyValueReader#JSON_GROWTH] times as many bytes as the value.
    private boolean mayExceed(int length) {
        int growth = row.rules.secrets().reachesIntoValues() ? REPLACED_GROWTH : AnyValueReader.JSON_GROWTH;
        return (long) length * growth > row.limits.maxValueBytes()
                || reader().longestList() > row.limits.maxAttributes();
    }

    /// Notes what was corrected in a row of the block, one bit for each [CorrectionReason].
    void correct(int i, int reasons) {
        corrections[i] |= reasons;
    }

    /// As [RowBlockMetadata#identify].
    void identify(int i) {
        block.identify(i);
    }

    /// Stores the rows of the block and clears it.
    void store() throws MalformedRequestException {
        if (block.count() == 0) {
            return;
        }
        validate();
        int count = block.count();
        if (count > 0) {
            reader().finish(count);
        }
        if (count > 0 && !row.limits.truncate() && (corrections[count - 1] & CorrectionReason.TRUNCATED.bit()) != 0) {
            result().reject(RejectReason.LIMIT_EXCEEDED, 1);
            count--;
            noteRejected(messages[count], block.time(count), RejectReason.LIMIT_EXCEEDED.text());
            block.truncate(count);
            reader().truncate(count);
        }
        if (count > 0) {
            endRun();
            charge(reader().innerBytes() + (sharedStored ? 0 : sharedBytes));
            storeRows(columns());
        }
        forget(count);
    }

    /// Removes the rows from [#validated] on that do not fit the operator's schema. They all have the current scope.
    private void validate() throws MalformedRequestException {
        int count = block.count();
        if (validated == count || !row.validator.canReject()) {
            return;
        }
        SchemaViolation ofResource = resourceAndScope.violation();
        for (int i = validated; i < count && ofResource != null; i++) {
            row.validator.reject(i, ofResource);
        }
        reader().attributes.read();
        long rejected = row.validator.takeRejected();
        if (rejected != 0) {
            remove(rejected, count);
        }
        validated = block.count();
    }

    /// Removes rows from the block. The rows after the first of them are read again to their new positions, because
    /// rows are rejected seldom, and a reader keeps each row in many arrays.
    ///
    /// @param rejected one bit for each row
    private void remove(long rejected, int count) throws MalformedRequestException {
        int kept = Long.numberOfTrailingZeros(rejected);
        reader().truncate(kept);
        for (int i = kept; i < count; i++) {
            if ((rejected >>> i & 1) != 0) {
                reader().check(i, messages[i]);
                blockBytes -= block.bytes(i);
                weight -= block.weight(i);
                SchemaViolation violation = row.validator.violation(i);
                String detail = detail(violation);
                result().reject(violation.reason(), 1, detail);
                noteRejected(messages[i], block.time(i), detail);
                continue;
            }
            block.move(i, kept);
            corrections[kept] = corrections[i];
            messages[kept] = messages[i];
            reader().readAgain(i, kept, Slice.at(messages[i]), Slice.end(messages[i]));
            kept++;
        }
        block.truncate(kept);
        if (kept == 0) {
            forget(0);
            return;
        }
        row.validator.pause(true);
        try {
            reader().attributes.read();
        } finally {
            row.validator.pause(false);
        }
    }

    private String detail(SchemaViolation violation) throws MalformedRequestException {
        return violation.missingKey() instanceof String key && resourceAndScope.hasKeyOfRows(key)
                ? violation.detail() + " (the resource has it: declare it under resource, not under attributes)"
                : violation.detail();
    }

    /// Stores the current resource and scope for the rows from [#runFrom] on. The rows themselves stay in the block.
    private void endRun() throws LargeRequestException {
        int count = block.count();
        if (runFrom == count) {
            return;
        }
        OpenBatchColumns to = columns();
        int rows = count - runFrom;
        long cuts = row.cutTexts;
        if (!resourceStored) {
            charge(resourceAndScope.resourceBytes());
            resourceAndScope.storeResource(to);
        }
        if (!scopeStored) {
            charge(resourceAndScope.scopeBytes());
            resourceAndScope.storeScope(to);
        }
        if (!row.limits.truncate() && row.cutTexts > cuts) {
            throw tooLongWhenRedacted();
        }
        to.envelope().repeat(resourceStored ? rows : rows - 1, scopeStored ? rows : rows - 1);
        resourceStored = true;
        scopeStored = true;
        for (; runFrom < count; runFrom++) {
            corrections[runFrom] |= resourceAndScope.corrections();
        }
    }

    private void storeRows(OpenBatchColumns to) throws LargeRequestException {
        int count = block.count();
        long before = to.dictionaryBytes();
        long cuts = row.cutTexts;
        reader().store(to, count);
        if (!row.limits.truncate() && row.cutTexts > cuts) {
            grownRows.add(Slice.at(messages[count - 1]));
        }
        // The bytes of the rows themselves have already been counted.
        charge(Math.max(0, to.dictionaryBytes() - before - blockBytes));
        sharedStored = true;
        fingerprint.finish(high, low, count);
        to.endRows(block);
        result().accept(corrections, count);
    }

    static LargeRequestException tooLongWhenRedacted() {
        return new LargeRequestException(
                "a rule makes a text that several rows share longer than validation.max_value_bytes");
    }

    private OpenBatchColumns columns() {
        return Objects.requireNonNull(columns, "no row has been begun");
    }

    private OtlpRowReader reader() {
        return Objects.requireNonNull(reader, "no request is being read");
    }

    private OpenBatchProvider target() {
        return Objects.requireNonNull(target, "no request is being read");
    }

    private RequestRowOutcomes result() {
        return Objects.requireNonNull(result, "no request is being read");
    }
}
