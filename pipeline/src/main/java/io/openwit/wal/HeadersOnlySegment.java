package io.openwit.wal;

import io.openwit.disk.DirectIoAppender;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Writes a segment without its rows. The dedup windows and the metastore still need this after the segment was
/// recycled. Owned by one thread.
///
/// Groups and frames have the same layout as in a segment, but there are no gaps between groups and no end marks. The
/// file is written under another name, forced, and then renamed, so a file with the name of a heads file is complete.
///
/// Design note: a start rebuilds the dedup windows from these files. Snapshots of the windows would be a second format,
/// and could contradict the WAL.
final class HeadersOnlySegment {
    /// Both are reused, because only a garbage collection frees their direct buffers. Their first use allocates those.
    private final WalGroupWriter writer = new WalGroupWriter();
    private @Nullable DirectIoAppender appender;

    /// Writes the heads file of a closed segment, from its draft if there is one, or else from the segment file.
    /// Damaged parts of the segment file are left out and reported.
    ///
    /// @return size of the heads file in bytes
    long write(Disk disk, Path directory, Segment segment, DamagedWalRanges damagedRanges) throws IOException {
        Path made = directory.resolve("heads.tmp");
        try (DiskFile out = disk.create(made)) {
            // The draft can be taken only once. If writing it fails, the next attempt reads the segment.
            HeadsFileBuilder headsBuilder = segment.takeDraft();
            if (headsBuilder != null && !disk.exists(segment.path())) {
                headsBuilder.giveUp(); // reading the segment reports what is lost
            }
            SegmentHeader.Summary summary = headsBuilder == null || headsBuilder.givenUp()
                    ? copy(disk, segment, out, damagedRanges)
                    : headsBuilder.write(out, segment.end());
            out.write(new ByteBuffer[] {segment.header().asHeads(summary).encode()}, 1, 0);
            out.force();
            disk.rename(made, segment.headsPath());
            disk.syncDirectory(directory);
            segment.headsWritten(summary);
            return out.size();
        }
    }

    /// Copies the heads out of a segment file.
    private SegmentHeader.Summary copy(Disk disk, Segment segment, DiskFile out, DamagedWalRanges damagedRanges)
            throws IOException {
        DirectIoAppender groups = appender == null ? new DirectIoAppender(out, 0) : appender;
        appender = groups;
        groups.begin(out, SegmentHeader.BLOCK_BYTES);
        // The offset is not needed, because the groups come in order and without gaps.
        WalGroupWriter.Target target = (pieces, count, _) -> groups.append(pieces, count);
        HeadersOnlySegmentWriter heads = new HeadersOnlySegmentWriter(writer, target, segment.header().nonce());
        FrameIterator.Skipped damage = (from, to, what) -> damagedRanges.add(
                segment.first() + from, segment.first() + to, segment.path() + ": " + what + " at offset " + from);
        long limit = segment.end() - segment.first();
        try (FrameIterator in = FrameIterator.overHeads(disk, segment.path())) {
            WalGroupHeader last = in.eachGroup(limit, damage, group -> {
                if (group.count() > 0) {
                    heads.begin(group.first(), group.logAge());
                    in.eachFrame(limit, damage, heads::add);
                    WalClock.Stamp stamp = new WalClock.Stamp(group.arrival(), group.logAge());
                    heads.end(group.kind(), group.epoch(), group.sequence(), stamp);
                }
            });
            groups.flush();
            return heads.finish(out, segment.end(), last == null ? 0 : last.crc());
        }
    }
}
