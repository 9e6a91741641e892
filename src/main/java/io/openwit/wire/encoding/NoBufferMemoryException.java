package io.openwit.wire.encoding;

/// The memory of a [ByteSink] could not grow, because its owner had no room at the moment. The request itself may be
/// valid.
public final class NoBufferMemoryException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final int bytes;

    /// @param bytes that the sink needed; 0 if something else had no room
    public NoBufferMemoryException(int bytes) {
        super("no room for " + bytes + " bytes of protobuf");
        this.bytes = bytes;
    }

    /// Number of bytes that the sink needed.
    public int bytes() {
        return bytes;
    }
}
