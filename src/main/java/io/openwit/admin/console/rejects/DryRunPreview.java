package io.openwit.admin.console.rejects;

import io.openwit.admin.api.DeadLetterContent;
import io.openwit.admin.console.ConsoleRow;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Accepted;
import io.openwit.base.model.Outcome.Rejected;
import io.openwit.base.model.Outcome.Throttled;
import io.openwit.base.model.Outcome.Unavailable;
import io.openwit.wire.columnar.read.SealedRows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Collects the first rows of a dry run on a dead letter. Not thread-safe.
final class DryRunPreview implements Consumer<SealedRows> {
    private final DeadLetterContent deadLetter;
    private final List<ConsoleRow.Fields> rows = new ArrayList<>();

    DryRunPreview(DeadLetterContent deadLetter) {
        this.deadLetter = deadLetter;
    }

    @Override
    public void accept(SealedRows batch) {
        for (int row = 0; row < batch.rows() && rows.size() < DeadLetterContent.SHOWN_ROWS; row++) {
            rows.add(new ConsoleRow(batch, row, ConsoleRow.Length.SHORT, deadLetter.tenant(), deadLetter.batch(), false)
                    .fields());
        }
    }

    /// The rows that the dry run would store; none if it rejects the request as a whole.
    ///
    /// @throws IOException the dry run has not checked the request
    List<ConsoleRow.Fields> after(Outcome outcome) throws IOException {
        return switch (outcome) {
            case Accepted _ -> rows;
            case Rejected _ -> List.of();
            case Throttled throttled -> throw new IOException(throttled.detail());
            case Unavailable unavailable -> throw new IOException(unavailable.detail());
        };
    }
}
