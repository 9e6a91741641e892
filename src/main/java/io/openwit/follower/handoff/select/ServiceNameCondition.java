package io.openwit.follower.handoff.select;

import io.openwit.wire.columnar.read.DecodedBatchRows;
import java.util.List;
import java.util.function.IntPredicate;

/// Leaves out the rows whose `service.name` matches none of some patterns. A row without one has the empty name.
///
/// @param patterns whole names, in which `*` stands for any text
public record ServiceNameCondition(List<String> patterns) implements RowCondition {
    private static final char ANY = '*';

    public ServiceNameCondition {
        patterns = List.copyOf(patterns);
    }

    @Override
    public String toString() {
        return "ServiceNames[patterns=" + patterns + "]";
    }

    @Override
    public String key() {
        return "services";
    }

    @Override
    public IntPredicate isMetIn(DecodedBatchRows rows) {
        DictionaryColumnMatcher names = new DictionaryColumnMatcher(rows.column("service_name"), this::firstMatch);
        return row -> names.of(row) >= 0;
    }

    /// The index of the first pattern that matches; -1 if none does.
    private int firstMatch(String name) {
        for (int i = 0; i < patterns.size(); i++) {
            if (matches(patterns.get(i), name)) {
                return i;
            }
        }
        return -1;
    }

    /// Only the latest star takes more text after a mismatch. With a regular expression, the name that a client sends
    /// could take a time that grows with the power of the number of stars.
    private static boolean matches(String pattern, String name) {
        int inPattern = 0;
        int inName = 0;
        int afterStar = -1;
        int takenByStar = 0;
        while (inName < name.length()) {
            boolean hasMore = inPattern < pattern.length();
            if (hasMore && pattern.charAt(inPattern) == ANY) {
                afterStar = ++inPattern;
                takenByStar = inName;
            } else if (hasMore && pattern.charAt(inPattern) == name.charAt(inName)) {
                inPattern++;
                inName++;
            } else if (afterStar >= 0) {
                inPattern = afterStar;
                inName = ++takenByStar;
            } else {
                return false;
            }
        }
        while (inPattern < pattern.length() && pattern.charAt(inPattern) == ANY) {
            inPattern++;
        }
        return inPattern == pattern.length();
    }
}
