package io.openwit.follower.output;

import io.openwit.follower.handoff.WalRange;
import io.openwit.follower.metastore.SkippedBatches;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

/// Shows the metastore the gaps that outputs have on the disk.
///
/// @param ofLostWal are left out, because other batches have their positions
public record GapFiles(List<OutputDirectory> outputs, Set<OutputGap> ofLostWal) implements SkippedBatches {
    @Override
    public List<Gap> list() throws IOException {
        List<Gap> gaps = new ArrayList<>();
        for (OutputDirectory output : outputs) {
            for (OutputGap gap : OutputGap.list(output)) {
                if (!ofLostWal.contains(gap)) {
                    gaps.add(new Gap(output.name(), gap.span().first(), gap.span().end(), () -> bounds(output, gap)));
                }
            }
        }
        return gaps;
    }

    /// A file that was deleted since it was listed stands for its whole span.
    private static long[] bounds(OutputDirectory output, OutputGap gap) throws IOException {
        List<WalRange> ranges = gap.ranges(output.disk());
        return (ranges.isEmpty() ? List.of(gap.span()) : ranges).stream()
                .flatMapToLong(range -> LongStream.of(range.first(), range.end()))
                .toArray();
    }
}
