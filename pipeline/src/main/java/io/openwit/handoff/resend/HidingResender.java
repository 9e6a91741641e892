package io.openwit.handoff.resend;

import com.google.common.base.Suppliers;
import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.SingleBatchProvider;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.read.SealedBatchDecoder;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.handoff.BatchToResend;
import io.openwit.handoff.FrameDuplicateRemover;
import io.openwit.handoff.Resender;
import io.openwit.handoff.SelectedRows;
import io.openwit.model.FingerprintKey;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.RetentionDays;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.decode.OtlpReader;
import io.openwit.otlp.decode.RejectedRowCopier;
import io.openwit.otlp.write.OtlpWriter;
import io.openwit.rules.RequestArrival;
import io.openwit.rules.RequestContext;
import io.openwit.rules.RowContentLimits;
import io.openwit.rules.RowRules;
import io.openwit.rules.StoredRowRules;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/// Applies the [StoredRowRules] to each batch before it leaves, because its rows may be older than the rules.
///
/// The rows are written as OTLP, lose their secrets as those of a dead letter do, and are read again without rules. So
/// each row keeps its index, and a hash or a replacement that it got at its arrival stays as it is.
///
/// Owned by one thread.
///
/// A value that only looks like a hash is taken for one, so `hash` leaves it as it is.
public final class HidingResender implements Resender {
    /// A batch is expanded to OTLP in pieces of this size.
    private static final int PIECE_BYTES = 256 << 10;

    /// The rows have passed the limits of their arrival, so these cut and reject nothing.
    private static final RowContentLimits LIMITS = new RowContentLimits(
            Integer.MAX_VALUE, 64 << 20, true, 0, 0, 1 << 30, 64 << 20, Integer.MAX_VALUE, RowContentLimits.DEPTH,
            RetentionDays.UNLIMITED);

    private final Resender connection;
    private final StoredRowRules rules;
    private final Supplier<Hider> hider = Suppliers.memoize(Hider::new);

    /// @param connection owned by this from now on
    public HidingResender(Resender connection, StoredRowRules rules) {
        this.connection = connection;
        this.rules = rules;
    }

    @Override
    public void send(BatchToResend batch, Listener listener)
            throws IOException, MalformedBatchException, InterruptedException {
        Optional<RowRules> hiding = rules.of(batch.tenant(), batch.signal());
        try {
            connection.send(hiding.isEmpty() ? batch : hider.get().hide(batch, hiding.get()), listener);
        } catch (MalformedRequestException e) {
            throw new MalformedBatchException("the rules cannot hide its values: " + e.getMessage(), e);
        }
    }

    @Override
    public void awaitAnswers() throws IOException, InterruptedException {
        connection.awaitAnswers();
    }

    @Override
    public void giveUp() throws IOException {
        connection.giveUp();
    }

    @Override
    public RowResults results() {
        return connection.results();
    }

    @Override
    public void close() {
        connection.close();
    }

    private static final class Hider {
        private final SealedBatchDecoder decoder = new SealedBatchDecoder(FrameDuplicateRemover.MAX_BYTES);
        private final ByteSink piece = new ByteSink(ByteSink.MAX_BYTES);
        private final RejectedRowCopier copier = new RejectedRowCopier(LIMITS);
        private final OtlpReader reader = new OtlpReader(LIMITS, new FingerprintKey(0, 1));
        private final RequestContext context = RequestContext.of(RequestArrival.withoutTimeCheck(0));
        private final BatchSealer sealer = new BatchSealer();

        Hider() {
            copier.applySchemaToWholeRequests();
        }

        BatchToResend hide(BatchToResend batch, RowRules hiding)
                throws MalformedBatchException, MalformedRequestException {
            OtlpWriter writer = new OtlpWriter(decoder.open(batch.signal(), batch.sealed().duplicate()));
            OpenBatchColumns columns = OpenBatchColumns.of(batch.signal());
            columns.reset(batch.tenant());
            for (BitSet left = batch.allRows(); !left.isEmpty();) {
                piece.clear();
                left.clear(0, writer.write(left, PIECE_BYTES, piece));
                copier.rules(hiding, true);
                byte[] hidden = copier.whole(batch.signal(), piece.array(), piece.length(), ByteSink.MAX_BYTES);
                columns.beginPart();
                reader.read(batch.signal(), Arrays.copyOf(hidden, hidden.length + Bytes.SLACK), 0, hidden.length,
                        context, new SingleBatchProvider(columns), new RequestRowOutcomes());
                columns.endPart();
            }
            if (columns.rows() != batch.rows()) {
                throw new MalformedBatchException("the rules cannot hide the values of all its rows");
            }
            return batch.with(new SelectedRows(columns.seal(sealer).rows(), batch.rows(), Map.of()));
        }
    }
}
