package io.openwit.cluster.gossip;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.Externalizable;
import java.io.IOException;
import java.io.ObjectInput;
import java.net.ProtocolException;
import org.jspecify.annotations.Nullable;

/// Reads the objects of [MessageFormat]. A message cannot demand more memory than its own bytes justify.
final class MessageInput implements ObjectInput {
    /// Objects inside one another. The library needs 6.
    private static final int MAX_DEPTH = 16;

    private final DataInputStream in;
    private int depth;

    /// The type of the object that is being read.
    private int type;

    MessageInput(byte[] bytes) {
        in = new DataInputStream(new ByteArrayInputStream(bytes));
    }

    @Override
    public @Nullable Object readObject() throws IOException {
        byte kind = in.readByte();
        return switch (kind) {
            case MessageFormat.NULL -> null;
            case MessageFormat.TEXT -> in.readUTF();
            case MessageFormat.CONSTANT -> MessageFormat.constant(in.readUnsignedByte(), in.readUnsignedByte());
            case MessageFormat.OBJECT -> readFields(in.readUnsignedByte());
            default -> throw new ProtocolException("unknown kind of object: " + kind);
        };
    }

    private Externalizable readFields(int ofType) throws IOException {
        if (depth == MAX_DEPTH) {
            throw new ProtocolException("more than " + MAX_DEPTH + " objects inside one another");
        }
        Externalizable object = MessageFormat.create(ofType);
        int outer = type;
        type = ofType;
        depth++;
        try {
            object.readExternal(this);
        } catch (ClassNotFoundException e) {
            throw new IOException(e);
        }
        depth--;
        type = outer;
        return object;
    }

    /// Reads a number. In all objects but one it is a size, for which the library allocates memory before it reads on.
    @Override
    public int readInt() throws IOException {
        int value = in.readInt();
        if (type != MessageFormat.MEMBERSHIP_RECORD && (value < 0 || value > in.available())) {
            throw new ProtocolException("size " + value + " is more than the " + in.available() + " bytes that follow");
        }
        return value;
    }

    @Override
    public boolean readBoolean() throws IOException {
        return in.readBoolean();
    }

    @Override
    public byte readByte() throws IOException {
        return in.readByte();
    }

    @Override
    public int readUnsignedByte() throws IOException {
        return in.readUnsignedByte();
    }

    @Override
    public short readShort() throws IOException {
        return in.readShort();
    }

    @Override
    public int readUnsignedShort() throws IOException {
        return in.readUnsignedShort();
    }

    @Override
    public char readChar() throws IOException {
        return in.readChar();
    }

    @Override
    public long readLong() throws IOException {
        return in.readLong();
    }

    @Override
    public float readFloat() throws IOException {
        return in.readFloat();
    }

    @Override
    public double readDouble() throws IOException {
        return in.readDouble();
    }

    @Override
    public String readUTF() throws IOException {
        return in.readUTF();
    }

    @Override
    public String readLine() {
        throw new UnsupportedOperationException("messages have no lines");
    }

    @Override
    public void readFully(byte[] to) throws IOException {
        in.readFully(to);
    }

    @Override
    public void readFully(byte[] to, int from, int length) throws IOException {
        in.readFully(to, from, length);
    }

    @Override
    public int read() throws IOException {
        return in.read();
    }

    @Override
    public int read(byte[] to) throws IOException {
        return in.read(to);
    }

    @Override
    public int read(byte[] to, int from, int length) throws IOException {
        return in.read(to, from, length);
    }

    @Override
    public long skip(long bytes) throws IOException {
        return in.skip(bytes);
    }

    @Override
    public int skipBytes(int bytes) throws IOException {
        return in.skipBytes(bytes);
    }

    @Override
    public int available() throws IOException {
        return in.available();
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
