package io.openwit.wire.otlp;

import io.openwit.wire.columnar.Fingerprint;
import io.openwit.wire.otlp.wire.Wire;
import java.util.Arrays;

/// The events, links or exemplars of a block of rows. They are read together with their rows and stored one after
/// another. Each has its own fingerprint, which becomes part of its row's fingerprint. Not thread-safe.
abstract class InnerRows {
    final RowState row;
    final Wire wire;
    final Fingerprint fingerprint;
    final AttributeLists attributes;

    /// For each inner row: the state of its fingerprint.
    long[] high = new long[16];

    long[] low = new long[16];

    /// @param maxAttributes most attributes that are stored of an inner row
    InnerRows(RowState row, int maxAttributes) {
        this.row = row;
        wire = row.wire;
        fingerprint = row.fingerprint;
        attributes = new AttributeLists(row, maxAttributes);
    }

    /// Size of an inner row in the columns, without its attributes.
    static final int BYTES = 64;

    final int count() {
        return attributes.count();
    }

    final void clear() {
        attributes.clear();
    }

    /// What was mended in the attributes of one row's inner rows, one bit for each [io.openwit.wire.otlp.answer.MendReason].
    final int mends(int from, int end) {
        int mends = 0;
        for (int i = from; i < end; i++) {
            mends |= attributes.mends(i);
        }
        return mends;
    }

    /// Removes the inner rows from `to` on.
    final void truncate(int to) {
        attributes.truncate(to);
    }

    /// Begins an inner row.
    ///
    /// @return its index
    final int begin() {
        int i = count();
        if (i == high.length) {
            high = Arrays.copyOf(high, i * 2);
            low = Arrays.copyOf(low, i * 2);
            grow(i * 2);
        }
        return i;
    }

    /// Enlarges the arrays of the subclass.
    abstract void grow(int capacity);

    /// Adds the inner rows of one row to an open fingerprint. A row without inner rows adds nothing. Call it after all
    /// of them have been stored.
    final void addTo(Fingerprint to, int tag, int from, int end) {
        if (from == end) {
            return;
        }
        to.add((long) tag << 32, end - from);
        for (int i = from; i < end; i++) {
            to.add(high[i], low[i]);
        }
    }
}
