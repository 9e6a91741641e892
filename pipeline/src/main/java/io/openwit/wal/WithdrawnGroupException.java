package io.openwit.wal;

import java.io.IOException;

/// The caller of [Wal#append] has objected to a group after its write. The group counts as not written, and the WAL
/// stays usable. The message is the objection.
public final class WithdrawnGroupException extends IOException {
    private static final long serialVersionUID = 1;

    WithdrawnGroupException(String objection) {
        super(objection);
    }
}
