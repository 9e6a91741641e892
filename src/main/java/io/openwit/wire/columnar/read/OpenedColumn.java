package io.openwit.wire.columnar.read;

import io.openwit.wire.columnar.bytes.LittleEndian;
import io.openwit.wire.columnar.bytes.Slice;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One column of opened rows, or the elements of its lists. Values are read by their index.
///
/// The code that creates it has checked its offsets and dictionary indices, so reading a value that is not null never
/// leaves an array. The arrays may be longer than their content. Nothing changes them while the rows are valid.
public final class OpenedColumn {
    /// Stands for a time that is too early or too late for nanoseconds. OTLP has no times before 1970, so that the
    /// reader of the rows finds it out of range.
    public static final long TIME_OUT_OF_RANGE = Long.MIN_VALUE;

    private final String name;
    private final Kind kind;
    private final int count;

    /// One bit for each value; empty if no value is null.
    private final byte[] validity;

    /// The values: numbers and ids of `width` bytes each, bits, texts, or dictionary indices.
    final byte[] values;

    final int width;
    private final boolean signed;

    /// Offsets of texts in [#values], or of lists in their elements; empty for other types.
    private final int[] offsets;

    /// The elements of lists, the keys and values of maps, or the members of structs.
    private final List<OpenedColumn> children;

    /// The dictionary to which [#values] refer; null if they are not indices.
    private final @Nullable OpenedColumn dictionary;

    /// What the values are.
    public enum Kind {
        /// All values are null.
        NULL,
        TEXT,
        BYTES,
        BOOL,
        INTEGER,
        DOUBLE,
        /// Nanoseconds since 1970, in UTC.
        TIME,
        LIST,
        STRUCT,
        MAP
    }

    /// Creates a column whose arrays have been checked. They are not copied.
    public OpenedColumn(
            String name,
            Kind kind,
            int count,
            byte[] validity,
            byte[] values,
            int width,
            int[] offsets,
            List<OpenedColumn> children,
            @Nullable OpenedColumn dictionary) {
        this(name, kind, count, validity, values, width, true, offsets, children, dictionary);
    }

    private OpenedColumn(
            String name,
            Kind kind,
            int count,
            byte[] validity,
            byte[] values,
            int width,
            boolean signed,
            int[] offsets,
            List<OpenedColumn> children,
            @Nullable OpenedColumn dictionary) {
        this.name = name;
        this.kind = kind;
        this.count = count;
        this.validity = validity;
        this.values = values;
        this.width = width;
        this.signed = signed;
        this.offsets = offsets;
        this.children = List.copyOf(children);
        this.dictionary = dictionary;
    }

    /// The same column with another name.
    public OpenedColumn named(String other) {
        return new OpenedColumn(other, kind, count, validity, values, width, signed, offsets, children, dictionary);
    }

    /// The same column, whose numbers have no sign.
    public OpenedColumn unsigned() {
        return new OpenedColumn(name, kind, count, validity, values, width, false, offsets, children, dictionary);
    }

    /// Whether a number is too large for a `long`. Then [#number] returns its raw bits.
    public boolean isBeyondLong(int at) {
        return !signed && number(at) < 0;
    }

    public String name() {
        return name;
    }

    public Kind kind() {
        return kind;
    }

    public int count() {
        return count;
    }

    /// One bit for each value; empty if no value is null. Shared, not copied.
    public byte[] validity() {
        return validity;
    }

    /// Offsets of lists in their elements. Shared, not copied.
    public int[] offsets() {
        return offsets;
    }

    public boolean isNull(int at) {
        return validity.length > 0 && (validity[at >>> 3] >>> (at & 7) & 1) == 0;
    }

    public boolean bool(int at) {
        return (values[at >>> 3] >>> (at & 7) & 1) != 0;
    }

    /// A number of 32 or 64 bits. Unsigned 64-bit numbers and doubles are returned as raw bits.
    public long number(int at) {
        if (width == 8) {
            return LittleEndian.getLong(values, at * 8);
        }
        int number = LittleEndian.getInt(values, at * 4);
        return signed ? number : Integer.toUnsignedLong(number);
    }

    /// The number of entries in the column's dictionary; 0 if it has none.
    public int dictionarySize() {
        return dictionary == null ? 0 : dictionary.count;
    }

    /// The entry of a value that is not null, in a column with a dictionary.
    public int dictionaryIndex(int at) {
        return LittleEndian.getInt(values, at * 4);
    }

    /// The array with the texts and ids. Each begins at [#from] and has [#length] bytes.
    public byte[] bytes() {
        return dictionary == null ? values : dictionary.values;
    }

    public int from(int at) {
        return Slice.at(slice(at));
    }

    public int length(int at) {
        return Slice.length(slice(at));
    }

    /// [#from] and [#length] together, as a [Slice].
    public long slice(int at) {
        if (dictionary != null) {
            int index = LittleEndian.getInt(values, at * 4);
            return Slice.of(dictionary.offsets[index], dictionary.offsets[index + 1] - dictionary.offsets[index]);
        }
        return width > 0 ? Slice.of(at * width, width) : Slice.of(offsets[at], offsets[at + 1] - offsets[at]);
    }

    /// Index of the first element of a list or a map. A null list has no elements.
    public int first(int at) {
        return offsets[at];
    }

    /// Index after the last element of a list or a map.
    public int end(int at) {
        return isNull(at) ? offsets[at] : offsets[at + 1];
    }

    /// The elements of all lists of this column, one list after another.
    public OpenedColumn elements() {
        return children.getFirst();
    }

    /// The members of this column's structs.
    public List<OpenedColumn> members() {
        return children;
    }

    /// A member of this column's structs.
    ///
    /// @throws IllegalArgumentException there is no member with this name
    public OpenedColumn member(String member) {
        for (OpenedColumn child : children) {
            if (child.name.equals(member)) {
                return child;
            }
        }
        throw new IllegalArgumentException(name + " has no member " + member);
    }

    /// The keys of this column's maps, with the same indices as [#elements].
    public OpenedColumn keys() {
        return elements().children.get(0);
    }

    /// The values of this column's maps, with the same indices as [#elements].
    public OpenedColumn mapValues() {
        return elements().children.get(1);
    }

    /// Whether two values are equal: both are null, or they have the same content.
    public boolean same(int one, int other) {
        if (isNull(one) || isNull(other)) {
            return isNull(one) && isNull(other);
        }
        if (dictionary != null && LittleEndian.getInt(values, one * 4) == LittleEndian.getInt(values, other * 4)) {
            return true;
        }
        if (!children.isEmpty()) {
            return offsets.length == 0 ? sameMembers(one, other) : sameElements(one, other);
        }
        if (dictionary == null && width == 0 && offsets.length == 0) {
            return bool(one) == bool(other);
        }
        byte[] bytes = bytes();
        return Arrays.equals(
                bytes, from(one), from(one) + length(one), bytes, from(other), from(other) + length(other));
    }

    private boolean sameMembers(int one, int other) {
        for (OpenedColumn member : children) {
            if (!member.same(one, other)) {
                return false;
            }
        }
        return true;
    }

    private boolean sameElements(int one, int other) {
        int elements = end(one) - first(one);
        if (end(other) - first(other) != elements) {
            return false;
        }
        for (int i = 0; i < elements; i++) {
            if (!elements().same(first(one) + i, first(other) + i)) {
                return false;
            }
        }
        return true;
    }

    /// Finds the values after `from` that are equal to it, much faster than [#same]. The search may end early: it
    /// compares only bytes that lie side by side, such as dictionary indices.
    ///
    /// @return the index after the equal values; above `from`, and at most `end`
    public int endOfRun(int from, int end) {
        return endOfPattern(from, end, 1);
    }

    /// The index up to which the values from `from` on repeat the first `period` of them.
    private int endOfPattern(int from, int end, int period) {
        int second = from + period;
        if (second >= end) {
            return end;
        }
        int same = end;
        if (width > 0) {
            int mismatch =
                    Arrays.mismatch(values, from * width, (end - period) * width, values, second * width, end * width);
            same = mismatch < 0 ? end : second + mismatch / width;
        } else if (kind == Kind.STRUCT) {
            for (OpenedColumn member : children) {
                same = member.endOfPattern(from, same, period);
            }
        } else if (kind == Kind.MAP && period == 1) {
            same = endOfEqualMaps(from, end);
        } else if (kind != Kind.NULL) {
            return second;
        }
        for (int at = second; at < same && validity.length > 0; at++) {
            if (isNull(at) != isNull(at - period)) {
                return at;
            }
        }
        return same;
    }

    /// Equal maps have the same number of entries, and their entries repeat with this period.
    private int endOfEqualMaps(int from, int end) {
        int entries = offsets[from + 1] - offsets[from];
        int same = from + 1;
        while (same < end && offsets[same + 1] - offsets[same] == entries) {
            same++;
        }
        if (entries == 0) {
            return same;
        }
        return from + (elements().endOfPattern(offsets[from], offsets[same], entries) - offsets[from]) / entries;
    }
}
