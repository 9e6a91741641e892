package io.openwit.storage.lake.scan;

/// The lake is healthy, but this node cannot read the files that a query needs. The message is one line of advice, and
/// says nothing about any tenant's files.
public final class ScanRefusedException extends Exception {
    private static final long serialVersionUID = 1;

    /// Why the files are not read.
    public enum Cause {
        TOO_LARGE,
        /// Another engine has written what only an engine for Iceberg can read.
        UNSUPPORTED,
        /// Other queries hold the room.
        BUSY
    }

    private final Cause kind;

    ScanRefusedException(Cause kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Cause kind() {
        return kind;
    }
}
