package io.openwit.wal;

import io.openwit.base.disk.BlockAppender;
import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Writes a segment without its rows. The dedup windows and the metastore still need this after the segment was
/// recycled.
///
/// Groups and frames have the same layout as in a segment, but there are no gaps between groups and no end marks. The
/// file is written under another name, forced, and then renamed, so a file with the name of a heads file is complete.
final class HeadsFile {
    private HeadsFile() {}

    /// Writes the heads file of a closed segment, from its draft if there is one, or else from the segment file.
    /// Damaged parts of the segment file are left out and reported.
    ///
    /// @return size of the heads file in bytes
    static long write(Disk disk, Path directory, Segment segment, Quarantine quarantine) throws IOException {
        Path made = directory.resolve("heads.tmp");
        try (DiskFile out = disk.create(made)) {
            // The draft can be taken only once. If writing it fails, the next attempt reads the segment.
            HeadsDraft draft = segment.takeDraft();
            if (draft != null && !disk.exists(segment.path())) {
                draft.giveUp(); // reading the segment reports what is lost
            }
            SegmentHeader.Summary summary = draft == null || draft.givenUp()
                    ? copy(disk, segment, out, quarantine)
                    : draft.write(out, segment.end());
            out.write(new ByteBuffer[] {segment.header().asHeads(summary).encode()}, 1, 0);
            out.force();
            disk.rename(made, segment.headsPath());
            disk.syncDirectory(directory);
            segment.headsWritten(summary);
            return out.size();
        }
    }

    private static SegmentHeader.Summary copy(Disk disk, Segment segment, DiskFile out, Quarantine quarantine)
            throws IOException {
        try (FrameWalk in = FrameWalk.overHeads(disk, segment.path())) {
            return new Copying(in, out, segment, quarantine).run(out);
        }
    }

    /// Counts the parts, and the rows that match by themselves, of a closed segment that has no heads file.
    static SegmentHeader.Summary count(Disk disk, Segment segment) throws IOException {
        long rows = 0;
        long parts = 0;
        try (FrameWalk in = FrameWalk.overHeads(disk, segment.path())) {
            long limit = segment.end() - segment.first();
            while (in.nextGroupAt() < limit && in.nextGroup(limit) != null) {
                while (in.hasFrames()) {
                    FrameHead head = in.nextFrame(limit);
                    if (head != null) {
                        rows += HeadsWriter.rowsMatchingAlone(head);
                        parts += head.header().parts();
                    }
                }
            }
        } catch (NoSuchFileException | DamagedSegmentException _) {
            return SegmentHeader.Summary.NONE; // a follower will find the same damage and report it
        }
        return new SegmentHeader.Summary(segment.end(), 0, 0, 0, 0, parts, rows);
    }

    /// Copies the heads out of a segment file.
    private static final class Copying {
        private final FrameWalk in;
        private final Segment segment;
        private final Quarantine quarantine;
        private final BlockAppender groups;
        private final HeadsWriter heads;
        private final long limit;
        private int lastCrc;

        private Copying(FrameWalk in, DiskFile out, Segment segment, Quarantine quarantine) {
            this.in = in;
            this.segment = segment;
            this.quarantine = quarantine;
            groups = new BlockAppender(out, SegmentHeader.BLOCK_BYTES);
            // The offset is not needed, because the groups come in order and without gaps.
            GroupWriter.Target target = (pieces, count, _) -> groups.append(pieces, count);
            heads = new HeadsWriter(new GroupWriter(), target, segment.header().nonce());
            limit = segment.end() - segment.first();
        }

        private SegmentHeader.Summary run(DiskFile out) throws IOException {
            while (in.nextGroupAt() < limit) {
                long at = in.nextGroupAt();
                GroupHeader group = in.nextGroup(limit);
                if (group == null) {
                    damaged(at, in.passOver(at, limit), "no whole group");
                } else {
                    copy(group);
                    lastCrc = group.crc();
                }
            }
            groups.flush();
            return heads.finish(out, segment.end(), lastCrc);
        }

        private void copy(GroupHeader group) throws IOException {
            if (group.count() == 0) {
                return;
            }
            heads.begin(group.first(), group.logAge());
            while (in.hasFrames()) {
                FrameHead head = in.nextFrame(limit);
                if (head == null) {
                    damaged(in.nextFrameAt(), in.framesEnd(), "no whole frame");
                } else {
                    heads.add(head);
                }
            }
            heads.end(
                    group.kind(), group.epoch(), group.sequence(), new WalClock.Stamp(group.arrival(), group.logAge()));
        }

        private void damaged(long from, long to, String what) {
            quarantine.add(
                    segment.first() + from, segment.first() + to, segment.path() + ": " + what + " at offset " + from);
        }
    }
}
