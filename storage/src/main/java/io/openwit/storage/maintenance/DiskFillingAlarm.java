package io.openwit.storage.maintenance;

import io.openwit.model.TenantId;
import io.openwit.model.TenantSignal;
import io.openwit.storage.config.RetentionConfig;
import io.openwit.storage.files.TenantDiskUsage;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Raises `storage-disk-filling` long before storage fills its volume. It holds no file. Not thread-safe.
///
/// The alarm compares what storage holds and adds with what is free. So the files of other programs count only by the
/// room that they leave. The alarm ends at other thresholds than it begins, so that it does not flap.
///
/// A size limit that fits on the volume turns the warning off, because retention then deletes rows before the disk is
/// full. The forecast ignores the growth of the archive and of other programs. The reserve of the WAL does not count as
/// free, because clients are throttled there.
final class DiskFillingAlarm {
    private static final long HOUR_NANOS = 3_600_000_000_000L;

    /// A condition must last this long, because merges and queries take room for a moment.
    private static final long PATIENCE_NANOS = 60_000_000_000L;

    private static final Thresholds BEGIN = new Thresholds(0.80, 7 * 24, 24, 0.05);
    private static final Thresholds END = new Thresholds(0.75, 14 * 24, 48, 0.10);

    private final RetentionConfig config;
    private final Telemetry telemetry;
    private final GrowthForecast forecast;
    private long hourBeganNanos;

    /// Since when every look has found too little room; null if the last one found enough.
    private @Nullable Long shortSinceNanos;

    /// The most that storage has held in each of the last 24 hours and in the current one, which is last.
    private final ArrayDeque<Long> peaks = new ArrayDeque<>(List.of(0L));

    /// @param share of the room that storage holds; its room is what it holds and what is free
    /// @param usualHours until the volume is full at [GrowthForecast#usualRate]
    /// @param recentHours until the volume is full at [GrowthForecast#recentRate]
    /// @param margin share of the size limit that must fit on the volume in addition, for staging files and merges
    private record Thresholds(double share, int usualHours, int recentHours, double margin) {}

    /// @param freeBytes of the volume
    /// @param isLimitStuck see [StorageSizeLimitEnforcer#isStuck]
    record Reading(Map<TenantSignal, Long> parquetBytes, long stagingBytes, long freeBytes, boolean isLimitStuck) {
        Map<TenantId, Long> bytesOfTenants() {
            return parquetBytes.entrySet().stream()
                    .collect(Collectors.toMap(each -> each.getKey().tenant(), Map.Entry::getValue, Long::sum));
        }

        long storedBytes() {
            return stagingBytes + TenantSizeFormatter.sum(bytesOfTenants());
        }
    }

    DiskFillingAlarm(RetentionConfig config, Telemetry telemetry, long nowNanos) {
        this.config = config;
        this.telemetry = telemetry;
        forecast = new GrowthForecast(config);
        hourBeganNanos = nowNanos;
        telemetry.metrics().storageFullInSeconds.set(Double.POSITIVE_INFINITY);
    }

    /// @param growth is asked once an hour; see [TenantDiskUsage#takeGrowth]
    void update(Reading reading, Supplier<Map<TenantSignal, Long>> growth, long now) {
        long stored = reading.storedBytes();
        noteHistory(stored, growth, now);
        long free = Math.max(0, reading.freeBytes - config.reserveBytes());
        double usual = forecast.hoursUntilFull(forecast.usualRate(), reading.parquetBytes, free);
        double recent = forecast.hoursUntilFull(forecast.recentRate(), reading.parquetBytes, free);
        telemetry.metrics().storageFullInSeconds.set(usual * 3600);

        boolean isRaised = telemetry.alarms().isRaised(Alarm.STORAGE_DISK_FILLING, "");
        Thresholds at = isRaised ? END : BEGIN;
        // Days that were dropped at midnight are replaced by the evening, so they do not end the alarm.
        long expected = isRaised && !config.days().isUnlimited() ? Collections.max(peaks) : stored;
        double room = (double) stored + free;
        boolean limitHolds = !reading.isLimitStuck && config.maxBytes() * (1 + at.margin) <= room;
        boolean isShort = !limitHolds && expected > at.share * room;
        if (!isShort && usual >= at.usualHours && recent >= at.recentHours) {
            shortSinceNanos = null;
            telemetry.alarms().clear(Alarm.STORAGE_DISK_FILLING);
        } else if (shortSinceNanos == null) {
            shortSinceNanos = now;
        } else if (now - shortSinceNanos >= PATIENCE_NANOS) {
            telemetry.alarms().raise(Alarm.STORAGE_DISK_FILLING, detail(reading, free, Math.min(usual, recent)));
        }
    }

    private void noteHistory(long stored, Supplier<Map<TenantSignal, Long>> growth, long now) {
        if (now - hourBeganNanos >= HOUR_NANOS) {
            forecast.add(growth.get(), (double) (now - hourBeganNanos) / HOUR_NANOS);
            hourBeganNanos = now;
            if (peaks.size() > 24) {
                peaks.removeFirst();
            }
            peaks.add(0L);
        }
        peaks.add(Math.max(peaks.removeLast(), stored));
    }

    private static String detail(Reading reading, long free, double hours) {
        String time = hours < 48 ? (long) Math.ceil(hours) + " h" : Math.round(hours / 24) + " days";
        // With a lake, the disk has only staging files, and retention frees nothing on it.
        boolean hasParquet = reading.storedBytes() > reading.stagingBytes;
        return "storage holds " + TenantSizeFormatter.size(reading.storedBytes()) + " "
                + (hasParquet ? TenantSizeFormatter.largest(reading.bytesOfTenants()) : "in staging files")
                + ", and its volume has room for " + TenantSizeFormatter.size(free) + " more"
                + (Double.isFinite(hours) ? ", which lasts about " + time : "")
                + "; enlarge the volume"
                + (hasParquet ? ", or set or lower days or max_bytes in storage_node.retention" : "");
    }
}
