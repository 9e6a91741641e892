package io.openwit.follower.output;

/// A start would lose rows that a destination of the last start has not received. The message says what to do.
public final class OwedRowsException extends Exception {
    private static final long serialVersionUID = 1;

    OwedRowsException(String message) {
        super(message);
    }
}
