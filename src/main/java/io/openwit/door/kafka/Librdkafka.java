package io.openwit.door.kafka;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/// The functions of `librdkafka.so.1` that a consumer calls, and the layout of its structures.
///
/// Source: `rdkafka.h` of version 2; the layouts are part of the library's stable ABI on 64-bit systems.
final class Librdkafka {
    static final String LIBRARY = "librdkafka.so.1";

    /// `rd_kafka_resp_err_t`.
    static final int NO_ERROR = 0;

    /// `rd_kafka_conf_res_t`: the property is unknown.
    static final int CONF_UNKNOWN = -2;

    static final int PARTITION_EOF = -191;
    static final int BAD_MESSAGE = -199;
    static final int INVALID_MESSAGE = 2;
    static final int ASSIGN_PARTITIONS = -175;
    static final int REVOKE_PARTITIONS = -174;
    static final int AUTO_OFFSET_RESET = -140;
    static final int FATAL = -150;
    static final int GROUP_AUTHORIZATION_FAILED = 30;
    static final int OFFSET_METADATA_TOO_LARGE = 12;

    /// The offset of a partition for which nothing was committed.
    static final long OFFSET_INVALID = -1001;

    /// Special times for [#offsetsForTimes]: the oldest record, and the next one to arrive. Source: ListOffsets of the
    /// Kafka protocol.
    static final long EARLIEST = -2;
    static final long LATEST = -1;

    /// `rd_kafka_type_t`.
    static final int CONSUMER = 1;

    /// `rd_kafka_message_t`. If the message is an error, its value is a text that describes it.
    static final long MESSAGE_BYTES = 72;
    static final long MESSAGE_ERROR = 0;
    static final long MESSAGE_TOPIC = 8;
    static final long MESSAGE_PARTITION = 16;
    static final long MESSAGE_VALUE = 24;
    static final long MESSAGE_VALUE_BYTES = 32;
    static final long MESSAGE_KEY = 40;
    static final long MESSAGE_KEY_BYTES = 48;
    static final long MESSAGE_OFFSET = 56;

    /// `rd_kafka_topic_partition_list_t`.
    static final long LIST_COUNT = 0;
    static final long LIST_ELEMENTS = 8;

    /// `rd_kafka_topic_partition_t`.
    static final long ELEMENT_BYTES = 64;
    static final long ELEMENT_TOPIC = 0;
    static final long ELEMENT_PARTITION = 8;
    static final long ELEMENT_OFFSET = 16;
    static final long ELEMENT_METADATA = 24;
    static final long ELEMENT_METADATA_BYTES = 32;
    static final long ELEMENT_ERROR = 48;

    /// `rd_kafka_metadata_t` and its topics.
    static final long METADATA_TOPIC_COUNT = 16;
    static final long METADATA_TOPICS = 24;
    static final long METADATA_TOPIC_BYTES = 32;

    /// In versions from the first of these to before the second, a seek takes its timeout in microseconds instead of
    /// milliseconds.
    private static final int HASTY_SEEKS = 0x01090000;
    private static final int PATIENT_SEEKS = 0x02010000;

    private static final MemoryLayout SIZE = JAVA_LONG;

    private final Linker linker = Linker.nativeLinker();

    @SuppressWarnings("restricted")
    private final SymbolLookup symbols = SymbolLookup.libraryLookup(LIBRARY, Arena.global());

    private final MethodHandle version = function("rd_kafka_version", JAVA_INT);
    final MethodHandle versionText = function("rd_kafka_version_str", ADDRESS);
    final MethodHandle newConfig = function("rd_kafka_conf_new", ADDRESS);
    final MethodHandle set = function("rd_kafka_conf_set", JAVA_INT, ADDRESS, ADDRESS, ADDRESS, ADDRESS, SIZE);
    final MethodHandle destroyConfig = procedure("rd_kafka_conf_destroy", ADDRESS);
    final MethodHandle onRebalance = procedure("rd_kafka_conf_set_rebalance_cb", ADDRESS, ADDRESS);
    final MethodHandle onCommit = procedure("rd_kafka_conf_set_offset_commit_cb", ADDRESS, ADDRESS);
    final MethodHandle onError = procedure("rd_kafka_conf_set_error_cb", ADDRESS, ADDRESS);
    final MethodHandle onLog = procedure("rd_kafka_conf_set_log_cb", ADDRESS, ADDRESS);
    final MethodHandle newClient = function("rd_kafka_new", ADDRESS, JAVA_INT, ADDRESS, ADDRESS, SIZE);
    final MethodHandle pollConsumer = function("rd_kafka_poll_set_consumer", JAVA_INT, ADDRESS);
    final MethodHandle subscribe = function("rd_kafka_subscribe", JAVA_INT, ADDRESS, ADDRESS);
    final MethodHandle poll = function("rd_kafka_poll", JAVA_INT, ADDRESS, JAVA_INT);
    final MethodHandle consume = function("rd_kafka_consumer_poll", ADDRESS, ADDRESS, JAVA_INT);
    final MethodHandle destroyMessage = procedure("rd_kafka_message_destroy", ADDRESS);
    final MethodHandle timestamp = function("rd_kafka_message_timestamp", JAVA_LONG, ADDRESS, ADDRESS);
    final MethodHandle headers = function("rd_kafka_message_headers", JAVA_INT, ADDRESS, ADDRESS);
    final MethodHandle header = function("rd_kafka_header_get_all", JAVA_INT, ADDRESS, SIZE, ADDRESS, ADDRESS, ADDRESS);
    final MethodHandle topicName = function("rd_kafka_topic_name", ADDRESS, ADDRESS);
    final MethodHandle newList = function("rd_kafka_topic_partition_list_new", ADDRESS, JAVA_INT);
    final MethodHandle addToList = function("rd_kafka_topic_partition_list_add", ADDRESS, ADDRESS, ADDRESS, JAVA_INT);
    final MethodHandle destroyList = procedure("rd_kafka_topic_partition_list_destroy", ADDRESS);

    /// `malloc` of the C library, because librdkafka frees its structures with `free`.
    final MethodHandle allocate = function("malloc", ADDRESS, SIZE);

    final MethodHandle assign = function("rd_kafka_assign", JAVA_INT, ADDRESS, ADDRESS);
    final MethodHandle assignMore = function("rd_kafka_incremental_assign", ADDRESS, ADDRESS, ADDRESS);
    final MethodHandle assignFewer = function("rd_kafka_incremental_unassign", ADDRESS, ADDRESS, ADDRESS);
    final MethodHandle assignmentLost = function("rd_kafka_assignment_lost", JAVA_INT, ADDRESS);
    final MethodHandle pause = function("rd_kafka_pause_partitions", JAVA_INT, ADDRESS, ADDRESS);
    final MethodHandle resume = function("rd_kafka_resume_partitions", JAVA_INT, ADDRESS, ADDRESS);
    final MethodHandle seek = function("rd_kafka_seek_partitions", ADDRESS, ADDRESS, ADDRESS, JAVA_INT);
    final MethodHandle commit = function("rd_kafka_commit", JAVA_INT, ADDRESS, ADDRESS, JAVA_INT);
    final MethodHandle committed = function("rd_kafka_committed", JAVA_INT, ADDRESS, ADDRESS, JAVA_INT);
    final MethodHandle offsetsForTimes = function("rd_kafka_offsets_for_times", JAVA_INT, ADDRESS, ADDRESS, JAVA_INT);
    final MethodHandle knownRange =
            function("rd_kafka_get_watermark_offsets", JAVA_INT, ADDRESS, ADDRESS, JAVA_INT, ADDRESS, ADDRESS);
    final MethodHandle metadata =
            function("rd_kafka_metadata", JAVA_INT, ADDRESS, JAVA_INT, ADDRESS, ADDRESS, JAVA_INT);
    final MethodHandle destroyMetadata = procedure("rd_kafka_metadata_destroy", ADDRESS);
    final MethodHandle errorWords = function("rd_kafka_err2str", ADDRESS, JAVA_INT);
    final MethodHandle errorText = function("rd_kafka_error_string", ADDRESS, ADDRESS);
    final MethodHandle destroyError = procedure("rd_kafka_error_destroy", ADDRESS);
    final MethodHandle closeConsumer = function("rd_kafka_consumer_close", JAVA_INT, ADDRESS);
    final MethodHandle destroyClient = procedure("rd_kafka_destroy", ADDRESS);

    /// @throws KafkaFailure the library is not installed, or too old
    static Librdkafka load() throws KafkaFailure {
        try {
            return new Librdkafka();
        } catch (IllegalArgumentException e) {
            throw new KafkaFailure(
                    LIBRARY + " is not installed, or older than 1.6: install the package librdkafka1 ("
                            + e.getMessage() + ")",
                    e);
        }
    }

    private Librdkafka() {}

    private MethodHandle function(String name, MemoryLayout result, MemoryLayout... arguments) {
        return handle(name, FunctionDescriptor.of(result, arguments));
    }

    private MethodHandle procedure(String name, MemoryLayout... arguments) {
        return handle(name, FunctionDescriptor.ofVoid(arguments));
    }

    @SuppressWarnings("restricted")
    private MethodHandle handle(String name, FunctionDescriptor type) {
        MemorySegment address = symbols.find(name)
                .orElseThrow(() -> new IllegalArgumentException("it has no function " + name));
        return linker.downcallHandle(address, type);
    }

    /// The timeout of a seek in the unit that this version takes.
    int seekLimit(int millis) throws Throwable {
        return seekLimit(millis, (int) version.invokeExact());
    }

    static int seekLimit(int millis, int version) {
        return version >= HASTY_SEEKS && version < PATIENT_SEEKS ? millis * 1_000 : millis;
    }

    /// Makes a method callable for the library while `arena` is open.
    ///
    /// @param type of the method; its parameters are addresses and ints
    @SuppressWarnings("restricted")
    MemorySegment callback(Object target, MethodHandles.Lookup lookup, String method, MethodType type, Arena arena) {
        MemoryLayout[] arguments = type.parameterList().stream()
                .map(parameter -> parameter == int.class ? (MemoryLayout) JAVA_INT : ADDRESS)
                .toArray(MemoryLayout[]::new);
        try {
            return linker.upcallStub(
                    lookup.bind(target, method, type), FunctionDescriptor.ofVoid(arguments), arena);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("no such method: " + method, e);
        }
    }

    /// Reads a text that ends with a zero byte; empty for a null pointer.
    @SuppressWarnings("restricted")
    static String text(MemorySegment address) {
        return address.address() == 0 ? "" : address.reinterpret(Long.MAX_VALUE).getString(0);
    }

    /// The memory behind a pointer that the library gave.
    @SuppressWarnings("restricted")
    static MemorySegment at(MemorySegment address, long bytes) {
        return address.reinterpret(bytes);
    }

    static MemorySegment pointer(MemorySegment structure, long offset) {
        return structure.get(ValueLayout.ADDRESS, offset);
    }

    /// Turns what a native call threw into an exception. Only a bug in OpenWit can cause one.
    static RuntimeException mistake(Throwable e) {
        if (e instanceof Error error) {
            throw error;
        }
        return e instanceof RuntimeException known
                ? known
                : new IllegalStateException("a call to librdkafka failed", e);
    }
}
