package io.openwit.cli.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/// The readings of one node in the order of their times. Not thread-safe.
///
/// Design note: rows reach Parquet in steps, a file at a time. The difference of two readings would depend on how many
/// steps happen to lie between them. So a rate is the slope of the line that fits all readings best (least squares).
/// The slope of a difference is the difference of the slopes, so the backlog grows by exactly what arrives and is not
/// stored.
final class Readings {
    private final List<NodeReading> all = new ArrayList<>();

    Readings(NodeReading first) {
        all.add(first);
    }

    void add(NodeReading reading) {
        all.add(reading);
    }

    NodeReading last() {
        return all.getLast();
    }

    double seconds() {
        return (last().nanos() - all.getFirst().nanos()) / 1e9;
    }

    /// By how much a number grew per second; 0 if there is only one reading.
    double perSecond(ToLongFunction<NodeReading> number) {
        NodeReading first = all.getFirst();
        double times = 0;
        double values = 0;
        for (NodeReading reading : all) {
            times += (reading.nanos() - first.nanos()) / 1e9;
            values += number.applyAsLong(reading) - number.applyAsLong(first);
        }
        double meanTime = times / all.size();
        double meanValue = values / all.size();
        double both = 0;
        double squares = 0;
        for (NodeReading reading : all) {
            double time = (reading.nanos() - first.nanos()) / 1e9 - meanTime;
            both += time * (number.applyAsLong(reading) - number.applyAsLong(first) - meanValue);
            squares += time * time;
        }
        return squares == 0 ? 0 : both / squares;
    }

    /// By how much a number grew from the first reading to the last.
    long growth(ToLongFunction<NodeReading> number) {
        return number.applyAsLong(last()) - number.applyAsLong(all.getFirst());
    }

    long most(ToLongFunction<NodeReading> number) {
        return all.stream().mapToLong(number).max().orElse(0);
    }
}
