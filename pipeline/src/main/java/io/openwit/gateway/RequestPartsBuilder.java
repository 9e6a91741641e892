package io.openwit.gateway;

import io.openwit.columnar.EqualRowNumbering;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.OpenBatchProvider;
import io.openwit.columnar.SectionFingerprint;
import io.openwit.gateway.OpenBatch.Key;
import io.openwit.gateway.RequestSections.Section;
import io.openwit.model.BatchHeader.SourceRange;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.TimeUniquenessChecker;
import io.openwit.telemetry.BatchCloseReason;
import io.openwit.telemetry.Metrics;
import io.openwit.transcode.Transcoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The request that a worker is reading, and its parts: one for each route, or several if a part had to be split. If
/// the routes can change, the parts consist of [RequestSections]. Owned by one worker.
final class RequestPartsBuilder implements OpenBatchProvider {
    private final PendingRequest pending;
    private final IngestNodeRoutes routes;
    private final OpenBatches open;
    private final EqualRowNumbering ordinals;
    private final RecordNames recordNames;
    private final Metrics metrics;
    private final @Nullable OpenPart[] current;
    private final List<OpenPart> parts = new ArrayList<>();
    private final RequestSections sections = new RequestSections();
    private int length;

    /// The last result of [#routingHash].
    private long routedHash;

    /// Whether the request needs its own batches.
    private boolean needsOwnBatch;

    /// Set if the request is recognised only with what the rules have left out.
    private @Nullable RequestDedupName asSent;

    /// Set when the accepted rows have their name.
    private @Nullable RequestDedupName name;

    /// @param rowsBefore number of rows in the batch before this part
    /// @param piece 0 for the first piece of a part; each later piece has its own batch
    private record OpenPart(OpenBatch batch, int rowsBefore, int piece) {
        int rows() {
            return batch.columns().rows() - rowsBefore;
        }

        /// All rows of the piece as one section.
        Section whole() {
            return new Section(batch.columns(), rowsBefore, batch.columns().rows(), 0, piece);
        }
    }

    /// @param routes those at the start of reading; a change of the table affects only later requests
    /// @param ordinals lent by the worker
    RequestPartsBuilder(PendingRequest pending, IngestNodeRoutes routes, OpenBatches open, EqualRowNumbering ordinals,
            RecordNames recordNames, Metrics metrics) {
        this.recordNames = recordNames;
        this.pending = pending;
        this.routes = routes;
        this.open = open;
        this.ordinals = ordinals;
        this.metrics = metrics;
        current = new @Nullable OpenPart[routes.nodes().size()];
        needsOwnBatch = pending.request().needsOwnBatch();
    }

    PendingRequest pending() {
        return pending;
    }

    /// Sets the size of the request as OTLP, before it is read.
    void length(int bytes) {
        length = bytes;
    }

    /// Names the request by all its bytes, unless it has a name already.
    void identifyBy(RequestDedupName bytes) {
        asSent = bytes;
    }

    /// A row that its content identifies must reach the node of its resource. Other logs stay together if their
    /// resources may alternate, because each section costs time and an entry in the window of requests. The choice
    /// depends on the request alone, or for Kafka on the partition, so a retry takes the same way.
    ///
    /// Design note: one ingest node for a whole OTLP request would make fewer batches. But a service's logs would then
    /// reach every node, and each node counts its own `cap`.
    @Override
    public long routingHash(long resourceHash) {
        ExportRequest request = pending.request();
        if (alwaysRoutesByResource()) {
            return resourceHash;
        }
        if (request.record() instanceof SourceRange records) {
            return (long) records.topic().hashCode() << Integer.SIZE | records.partition();
        }
        if (parts.isEmpty() || !(request.encoding().isLines() || sections.alternate())) {
            routedHash = resourceHash;
        }
        return routedHash;
    }

    /// A `log.record.uid` does not count here, because the reader finds it after the row has been routed.
    private boolean alwaysRoutesByResource() {
        ExportRequest request = pending.request();
        return request.signal() != Signal.LOGS || request.transcoder() instanceof Transcoder its && its.hasIds();
    }

    @Override
    public OpenBatchColumns columnsFor(long resourceHash) {
        int route = route(resourceHash);
        OpenPart part = current[route];
        if (part == null) {
            part = beginPart(open.join(key(route), length, needsOwnBatch), 0);
            current[route] = part;
        }
        return columnsOf(part, resourceHash);
    }

    @Override
    public boolean hasSections() {
        return routes.byResource() && pending.request().record() == null;
    }

    @Override
    public OpenBatchColumns sectionFor(long resourceHash, long maxBytesBefore) {
        OpenBatchColumns columns = columnsFor(resourceHash);
        if (columns.partBytes() > 0 && sections.nextBeginsPiece(columns.partBytes() > maxBytesBefore)) {
            columns = beginPiece(resourceHash);
        }
        sections.begin(columns);
        return columns;
    }

    @Override
    public OpenBatchColumns nextPiece(OpenBatchColumns full, long resourceHash) {
        OpenBatchColumns next = beginPiece(resourceHash);
        if (hasSections()) {
            sections.cut(next);
        }
        return next;
    }

    /// Begins the next piece. The full piece stays open until the whole request has been read, because the rest may be
    /// malformed.
    private OpenBatchColumns beginPiece(long resourceHash) {
        int route = route(resourceHash);
        OpenPart before = Objects.requireNonNull(current[route], "a part has no first piece");
        before.batch.markFull(BatchCloseReason.BYTES);
        open.cover(before.batch);
        OpenPart part = beginPart(open.openOwn(key(route)), before.piece + 1);
        current[route] = part;
        return columnsOf(part, resourceHash);
    }

    private OpenBatchColumns columnsOf(OpenPart part, long resourceHash) {
        open.coverIfGrown(part.batch);
        if (routes.haveStandIns()) {
            part.batch.addRoutingHash(resourceHash);
        }
        return part.batch.columns();
    }

    @Override
    public void restart() {
        abandon();
        parts.clear();
        sections.restart();
        Arrays.fill(current, null);
    }

    /// Whether each batch with rows of the request fits in a message.
    boolean fits() {
        for (OpenPart part : parts) {
            if (part.batch.columns().messageBytes() > OpenBatchColumns.MAX_MESSAGE_BYTES) {
                return false;
            }
        }
        return true;
    }

    /// Whether a batch with a single row is too large for a message. Then smaller pieces do not help.
    boolean hasLargeRow() {
        return parts.stream().map(part -> part.batch.columns())
                .anyMatch(
                        columns -> columns.rows() == 1 && columns.messageBytes() > OpenBatchColumns.MAX_MESSAGE_BYTES);
    }

    /// Makes the next reading halve each piece that is too large for a message and has several sections.
    ///
    /// @return whether there is such a piece
    boolean halveLargePieces() {
        boolean found = false;
        for (OpenPart part : parts) {
            OpenBatchColumns columns = part.batch.columns();
            found |= columns.messageBytes() > OpenBatchColumns.MAX_MESSAGE_BYTES && sections.halve(columns);
        }
        return found;
    }

    /// Removes all parts, so that the request can be read again. The next parts get their own batches. So a resent
    /// request is split into the same pieces.
    ///
    /// @return whether the request had its own batches before
    boolean standApart() {
        boolean before = parts.stream().allMatch(part -> part.rowsBefore == 0);
        restart();
        needsOwnBatch = true;
        return before;
    }

    private OpenPart beginPart(OpenBatch batch, int piece) {
        OpenPart part = new OpenPart(batch, batch.columns().rows(), piece);
        batch.columns().beginPart();
        parts.add(part);
        return part;
    }

    /// Keeps the parts of a request that was read without an error, and closes the batches that are full.
    ///
    /// @param times how well the times of the rows identify the request
    void finish(TimeUniquenessChecker.Precision times) {
        List<OpenPart> filled = new ArrayList<>(parts.size());
        int rows = 0;
        for (OpenPart part : parts) {
            if (part.rows() == 0) {
                part.batch.columns().abandonPart();
            } else {
                filled.add(part);
                rows += part.rows();
            }
        }
        if (!filled.isEmpty()) {
            keep(filled, rows, times);
        }
        // Nothing may hold the columns of a sealed piece, or a large request would be in memory twice.
        filled.clear();
        sections.restart();
        Arrays.fill(current, null);
        for (; !parts.isEmpty(); parts.removeFirst()) {
            OpenPart part = parts.getFirst();
            if (part.piece == 0) {
                open.grow(part.batch);
            }
            open.partEnded(part.batch);
        }
        open.closeSurplus();
    }

    private void keep(List<OpenPart> filled, int allRows, TimeUniquenessChecker.Precision times) {
        ordinals.open(allRows);
        filled.forEach(part -> part.batch.columns().closePart(ordinals));
        ordinals.close();
        if (pending.request().record() instanceof SourceRange records) {
            filled.forEach(part -> keepRecords(part, records));
        } else {
            keepSections(filled, times);
        }
        for (OpenPart part : filled) {
            int rows = part.rows();
            part.batch.add(pending, rows);
            Key key = part.batch.key();
            metrics.balances.account(key.tenant()).received(key.signal(), key.source(), rows);
        }
    }

    /// Each row is recognised by itself, because the records may come again in other runs and pieces.
    private void keepRecords(OpenPart part, SourceRange records) {
        int piece = pending.request().redrive() instanceof ExportRequest.Redrive redrive ? redrive.piece() : 0;
        recordNames.nameRows(part.batch.columns(), part.rowsBefore, records, piece, isAmbiguous());
        part.batch.columns().keepRecords();
    }

    /// Points of different series may be equal in dead letters, which lack the values that rules hide.
    private boolean isAmbiguous() {
        return pending.request().encoding().isRedacted() && pending.request().signal() == Signal.METRICS;
    }

    private void keepSections(List<OpenPart> filled, TimeUniquenessChecker.Precision times) {
        RequestDedupName given = pending.request().name();
        // Logs with a uid need the name too, because the window of requests is longer than that of rows.
        boolean needsName = given != null || !alwaysRoutesByResource();
        List<Section> wholes = new ArrayList<>(filled.size());
        for (OpenPart part : filled) {
            needsName |= !part.batch.columns().partMatchesAlone();
            wholes.add(part.whole());
        }
        // Rows that are recognised one by one need no entry for each resource in the window of requests.
        boolean byResource = hasSections() && needsName;
        List<Section> kept = byResource ? sections.all() : wholes;
        List<SectionFingerprint> contents = new ArrayList<>(kept.size());
        kept.forEach(section -> contents.add(section.content()));
        name = needsName
                ? pending.identity().name(given == null ? asSent : given, contents, byResource, times)
                : RequestDedupName.NONE;
        if (given != null && isAmbiguous()) {
            for (Section part : wholes) {
                IntStream.range(part.from(), part.to())
                        .forEach(row -> part.columns().nameRow(row, given.high(), given.low()));
            }
        }
        for (int i = 0; i < kept.size(); i++) {
            RequestDedupName ofSection = name.ofPiece(kept.get(i).cuts());
            kept.get(i).columns().keepSection(contents.get(i), ofSection.high(), ofSection.low());
        }
    }

    /// The name that a retry gets too, unless this is a Kafka record. Call this at most once, after [#finish].
    ///
    /// @param content with `times`, it names a request that has no accepted rows
    RequestDedupName name(RequestDedupName content, TimeUniquenessChecker.Precision times) {
        if (name != null) {
            return name;
        }
        SectionFingerprint whole = new SectionFingerprint(0, 0, content.high(), content.low(), 0, 0);
        return pending.identity().name(pending.request().name(), List.of(whole), false, times);
    }

    /// Removes the rows of a request that is malformed.
    void abandon() {
        for (OpenPart part : parts) {
            part.batch.columns().abandonPart();
            open.partAbandoned(part.batch);
        }
    }

    /// Drops all batches with rows of this request, because their columns may be corrupt.
    void discard() {
        for (OpenPart part : parts) {
            if (!part.batch.closed()) {
                open.discard(part.batch);
            }
        }
    }

    private int route(long resourceHash) {
        return routes.table().route(pending.request().caller().tenant(), resourceHash);
    }

    private Key key(int route) {
        ExportRequest request = pending.request();
        return new Key(request.caller().tenant(), request.signal(), routes.nodes().get(route), request.source());
    }
}
