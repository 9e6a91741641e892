package io.openwit.source.kafka.client;

import io.openwit.model.KafkaRecordHolders;
import io.openwit.model.NodeId;
import io.openwit.source.kafka.client.KafkaClient.TopicId;
import java.util.Base64;
import java.util.BitSet;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// How far a group has read a partition. The brokers keep it for the next member that reads the partition.
///
/// Design note: the metadata lists settled records, because one record can block the offset for longer than the dedup
/// window remembers those behind it. The leader epoch is not in the commit's own field, because Apache's client would
/// wait for ever for that epoch in a recreated or mirrored topic.
///
/// @param next first record that is not settled
/// @param metadata `openwit1:NEXT:SETTLED[:TOPIC_ID:CLUSTER_ID][ next=NEXT[ last=OFFSET@EPOCH][ nodes=A,B]]`, as [#of],
///     [#withTopicId] and [#withNotes] write it. Brokers may return any text, because other programs may commit, too.
public record PartitionProgress(long next, String metadata) {
    /// Limits how far after [#next] a settled record can be noted. Brokers keep metadata of up to 4,096 characters
    /// (`offset.metadata.max.bytes`).
    public static final int MAX_AHEAD = 24_000;

    private static final int MAX_METADATA_CHARS = 4_096;

    private static final String VERSION = "openwit1:";

    /// The notes repeat their offset, and count only for that offset. Stored metadata can have the notes of an earlier
    /// offset behind a current prefix.
    private static final Pattern NOTES = Pattern.compile(
            " next=(\\d+)(?: last=(\\d{1,18})@(\\d{1,9}))?(?: nodes=((?:[\\w.-]{1,64}(?:,|$))*+))?$");

    /// The last record that was fetched. Its leader epoch shows whether the brokers have lost it since.
    public record LastRecord(long offset, int epoch) {}

    /// @param settled distances from `next`; all are below [#MAX_AHEAD]
    public static PartitionProgress of(long next, BitSet settled) {
        if (settled.isEmpty()) {
            return new PartitionProgress(next, "");
        }
        String records = Base64.getEncoder().withoutPadding().encodeToString(settled.toByteArray());
        return new PartitionProgress(next, prefix(next) + records);
    }

    /// Repeats the offset in the metadata, because tools that copy a group to other brokers change the offset and keep
    /// the metadata.
    private static String prefix(long next) {
        return VERSION + next + ':';
    }

    /// Adds the topic's id, because the topic may be deleted and created again.
    ///
    /// @param topic null if it is not known yet; the progress is then unchanged
    public PartitionProgress withTopicId(@Nullable TopicId topic) {
        if (topic == null) {
            return this;
        }
        String settled = metadata.isEmpty() ? prefix(next) : metadata;
        return new PartitionProgress(next, settled + ':' + topic.topic() + ':' + topic.cluster());
    }

    /// Adds or replaces the notes. Call this last.
    ///
    /// @param last null if it is not known
    public PartitionProgress withNotes(@Nullable LastRecord last, KafkaRecordHolders holders) {
        String notes = (last == null ? "" : " last=" + last.offset + '@' + last.epoch) + (holders.isAnyNode()
                ? ""
                : holders.nodes().stream().map(NodeId::value).sorted().collect(Collectors.joining(",", " nodes=", "")));
        String plain = withoutNotes();
        String head = plain.startsWith(VERSION) ? plain : prefix(next);
        // The colon ends the list of settled records if no topic id follows it.
        String text = head + (head.split(":", -1).length == 3 ? ":" : "") + " next=" + next + notes;
        return new PartitionProgress(next, notes.isEmpty() ? plain : text);
    }

    /// The progress without its notes, if the brokers would refuse so long a text.
    public PartitionProgress withinLimit() {
        return metadata.length() > MAX_METADATA_CHARS ? new PartitionProgress(next, withoutNotes()) : this;
    }

    /// The progress without as many of its last settled records as make the metadata longer than `maxChars`. The rest
    /// of the metadata stays, even if it is longer.
    public PartitionProgress withSettledCutTo(int maxChars) {
        BitSet settled = settled();
        int settledChars = Math.ceilDiv(settled.toByteArray().length * 4, 3); // Base64
        int keptBytes = Math.max(0, maxChars - (metadata.length() - settledChars)) * 3 / 4;
        return of(next, settled.get(0, keptBytes * Byte.SIZE)).withTopicId(topic()).withNotes(lastRecord(), holders());
    }

    private String withoutNotes() {
        return NOTES.matcher(metadata).replaceFirst("");
    }

    private Optional<Matcher> notes() {
        return Optional.of(NOTES.matcher(metadata)).filter(notes -> metadata.startsWith(prefix(next)) && notes.find()
                && notes.group(1).equals(Long.toString(next)));
    }

    /// The ingest nodes that may have records from [#next] on.
    public KafkaRecordHolders holders() {
        return notes().map(notes -> notes.group(4))
                .map(names -> Stream.of(names.split(",")).filter(name -> !name.isEmpty()).map(NodeId::new).toList())
                .map(KafkaRecordHolders::of).orElse(KafkaRecordHolders.ANY);
    }

    public @Nullable LastRecord lastRecord() {
        return notes().filter(notes -> notes.group(2) != null)
                .map(notes -> new LastRecord(Long.parseLong(notes.group(2)), Integer.parseInt(notes.group(3))))
                .orElse(null);
    }

    /// The progress without the records from `offset` on, which the brokers have lost.
    public PartitionProgress before(long offset) {
        BitSet kept = settled().get(0, Math.clamp(offset - next, 0, MAX_AHEAD));
        return of(Math.min(next, offset), kept).withTopicId(topic()).withNotes(null, holders());
    }

    /// The id that [#withTopicId] added; null if there is none. It is valid even if the offset has changed.
    public @Nullable TopicId topic() {
        String[] parts = withoutNotes().split(":", 5);
        return parts.length == 5 && metadata.startsWith(VERSION) ? new TopicId(parts[4], parts[3]) : null;
    }

    /// The same offset without metadata, for brokers that refuse it.
    public PartitionProgress offsetOnly() {
        return new PartitionProgress(next, "");
    }

    /// The offset after the last settled record.
    public long end() {
        return next + settled().length();
    }

    /// The last unsettled record before `end`. `end` has to be above [#next].
    public long lastUnsettledBefore(long end) {
        long distance = end - 1 - next;
        return distance > MAX_AHEAD ? end - 1 : next + settled().previousClearBit((int) distance);
    }

    /// The settled records as distances from [#next]. Empty if another program wrote the metadata, or if it belongs to
    /// another offset.
    public BitSet settled() {
        String prefix = prefix(next);
        if (!metadata.startsWith(prefix)) {
            return new BitSet();
        }
        try {
            return BitSet.valueOf(Base64.getDecoder().decode(metadata.substring(prefix.length()).split(":", 2)[0]));
        } catch (IllegalArgumentException e) {
            return new BitSet(); // the records are read again
        }
    }
}
