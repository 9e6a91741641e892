package io.openwit.source.kafka;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.openwit.base.natives.CFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A record in librdkafka's memory. Nothing is copied until a caller asks for it.
///
/// @param message of the library; it is valid until the client destroys it
record LibrdkafkaRecord(Librdkafka library, MemorySegment message, KafkaPartition partition) implements KafkaRecord {
    @Override
    public long offset() {
        return message.get(JAVA_LONG, Librdkafka.MESSAGE_OFFSET);
    }

    @Override
    public long timeMillis() {
        try {
            return (long) library.timestamp.handle().invokeExact(message, MemorySegment.NULL);
        } catch (Throwable e) {
            throw CFunction.mistake(e);
        }
    }

    @Override
    public @Nullable ByteBuffer value() {
        return bytes(Librdkafka.MESSAGE_VALUE, Librdkafka.MESSAGE_VALUE_BYTES);
    }

    @Override
    public @Nullable ByteBuffer key() {
        return bytes(Librdkafka.MESSAGE_KEY, Librdkafka.MESSAGE_KEY_BYTES);
    }

    private @Nullable ByteBuffer bytes(long at, long lengthAt) {
        MemorySegment address = Librdkafka.pointer(message, at);
        return address.address() == 0
                ? null
                : Librdkafka.at(address, message.get(JAVA_LONG, lengthAt)).asByteBuffer();
    }

    @Override
    public List<Header> headers() {
        List<Header> found = new ArrayList<>();
        try (Arena call = Arena.ofConfined()) {
            MemorySegment list = call.allocate(ADDRESS);
            if ((int) library.headers.handle().invokeExact(message, list) != Librdkafka.NO_ERROR) {
                return found;
            }
            MemorySegment name = call.allocate(ADDRESS);
            MemorySegment value = call.allocate(ADDRESS);
            MemorySegment size = call.allocate(JAVA_LONG);
            MemorySegment headers = list.get(ADDRESS, 0);
            for (long i = 0;
                    (int) library.header.handle().invokeExact(headers, i, name, value, size) == Librdkafka.NO_ERROR;
                    i++) {
                MemorySegment bytes = value.get(ADDRESS, 0);
                found.add(new Header(
                        Librdkafka.text(name.get(ADDRESS, 0)),
                        bytes.address() == 0
                                ? new byte[0]
                                : Librdkafka.at(bytes, size.get(JAVA_LONG, 0)).toArray(ValueLayout.JAVA_BYTE)));
            }
            return found;
        } catch (Throwable e) {
            throw CFunction.mistake(e);
        }
    }
}
