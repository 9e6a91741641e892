package io.openwit.follower.archive.scan;

import com.google.common.base.Strings;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.read.DecodedBatchRows;
import io.openwit.wire.columnar.read.DecodedColumn;
import io.openwit.wire.condition.Condition;
import java.io.IOException;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The rows that `--where` and `--trace` ask for. Immutable.
///
/// @param where by signal; empty for all rows. A signal without a condition has no such row
/// @param trace 32 hex digits
public record ArchivedRowFilter(Map<Signal, Condition> where, Optional<String> trace) {
    private static final Pattern TRACE_ID = Pattern.compile(
            "H{2}-(H{32})-H{16}-H{2}|(H{1,32}|H{8}(?:-H{4}){3}-H{12})".replace("H", "\\p{XDigit}"));
    private static final String TRACE = "trace_id";
    private static final int DIGITS = 32;

    /// The 32 hex digits of a trace id.
    ///
    /// @throws IllegalArgumentException the text names no trace
    public static String traceIdOf(String written) {
        Matcher parts = TRACE_ID.matcher(written.strip());
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "must be up to 32 hex digits, a UUID or a traceparent header, not " + written);
        }
        return Strings.padStart(Objects.requireNonNullElse(parts.group(1), parts.group(2)).replace("-", ""), DIGITS,
                '0');
    }

    public boolean isEmpty() {
        return where.isEmpty() && trace.isEmpty();
    }

    /// The rows that match, as a new set. Only the columns that decide this are opened.
    public BitSet rowsOf(ArchiveScan.Joined joined) throws IOException {
        BitSet wanted = joined.rows();
        if (isEmpty()) {
            return wanted;
        }
        Condition condition = where.get(joined.signal());
        if (condition == null && !where.isEmpty() || trace.isPresent() && joined.signal() == Signal.METRICS) {
            return new BitSet();
        }
        Set<String> columns = condition == null ? Set.of() : condition.columns();
        DecodedBatchRows rows = joined.open(name -> columns.contains(name) || name.equals(TRACE));
        if (rows == null) {
            return new BitSet();
        }
        IntPredicate matches = trace.map(id -> isOfTrace(rows.column(TRACE), id)).orElse(_ -> true)
                .and(condition == null ? _ -> true : condition.on(rows));
        for (int row = wanted.nextSetBit(0); row >= 0; row = wanted.nextSetBit(row + 1)) {
            if (!matches.test(row)) {
                wanted.clear(row);
            }
        }
        return wanted;
    }

    private static IntPredicate isOfTrace(DecodedColumn ids, String digits) {
        byte[] id = HexFormat.of().parseHex(digits);
        return row -> !ids.isNull(row) && ids.isText(row, id);
    }
}
