package io.openwit.wire.columnar;

import io.openwit.base.model.FingerprintKey;

/// The fingerprint of a part in the header of a batch. It covers the fingerprints of its rows in their order, their
/// number, and the name of the request.
///
/// Design note: it needs no secret key, because the fingerprints of the rows are keyed.
final class PartFingerprint {
    private final Fingerprint fingerprint = new Fingerprint(new FingerprintKey(0x6f70656e776974L, 0x70617274L));

    /// Computes the fingerprint of the rows from `from` to before `to`, without a name.
    SectionContent content(RowFingerprints rows, int from, int to) {
        fingerprint.reset();
        for (int row = from; row < to; row++) {
            fingerprint.add(rows.high(row), rows.low(row));
        }
        fingerprint.add(to - from, 0);
        long stateHigh = fingerprint.stateHigh();
        long stateLow = fingerprint.stateLow();
        fingerprint.add(0, 0);
        return new SectionContent(from, to - from, high(), low(), stateHigh, stateLow);
    }

    /// Computes the fingerprint of a content under a name. [#high] and [#low] return it.
    void name(SectionContent content, long nameHigh, long nameLow) {
        fingerprint.resume(content.stateHigh(), content.stateLow());
        fingerprint.add(nameHigh, nameLow);
    }

    long high() {
        return fingerprint.high();
    }

    long low() {
        return fingerprint.low();
    }
}
