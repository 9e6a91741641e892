package io.openwit.storage.files;

import io.openwit.base.model.RetentionDays;
import io.openwit.base.model.TenantId;
import io.openwit.storage.config.RetentionConfig;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The days that storage has dropped for each tenant, and the lines of the file `retention` that record them.
///
/// ```
/// 2026-01-06                                     first kept day of tenants without days of their own
/// today 2026-01-10 5                             the last trusted day, and the general days
/// days acme 30                                   a tenant's own days
/// size acme 2026-01-03 SIZE 2026-01-10 1048576   a tenant's [RetentionSizeCutoff]
/// ```
///
/// Earlier releases write and read only the first line.
///
/// @param today the last day on which the clock was trusted
/// @param days the retention that was applied on that day
public record DroppedDays(LocalDate today, RetentionDays days, Map<TenantId, RetentionSizeCutoff> cuts) {
    public static final DroppedDays NONE = new DroppedDays(LocalDate.EPOCH, RetentionDays.UNLIMITED, Map.of());

    public DroppedDays {
        cuts = Map.copyOf(cuts);
    }

    /// [LocalDate#MIN] if no day of the tenant is dropped.
    public LocalDate firstKept(TenantId tenant) {
        LocalDate byDays = firstKept(today, days.of(tenant));
        RetentionSizeCutoff cut = cuts.get(tenant);
        return cut != null && cut.firstKept().isAfter(byDays) ? cut.firstKept() : byDays;
    }

    /// The first of the last `days` days, which include today; [LocalDate#MIN] for 0 days.
    public static LocalDate firstKept(LocalDate today, int days) {
        return days == 0 ? LocalDate.MIN : today.minusDays(days - 1L);
    }

    /// Earlier days are dropped for every tenant, even for one that has not sent rows yet.
    public LocalDate firstKeptOfAny() {
        return firstKept(today, days.longest());
    }

    /// Why the days before [#firstKept(TenantId)] are dropped.
    ///
    /// @param day one of these days
    public RetentionDropReason reason(TenantId tenant, LocalDate day) {
        RetentionSizeCutoff cut = cuts.get(tenant);
        return cut == null || day.isBefore(firstKept(today, days.of(tenant))) ? RetentionDropReason.DAYS : cut.reason();
    }

    boolean isEmpty() {
        return days.isUnlimited() && cuts.isEmpty();
    }

    /// What stays dropped after a start with this configuration. A longer retention or a higher limit applies at once,
    /// so that the correction of a mistyped value saves what is not yet deleted.
    DroppedDays under(RetentionConfig config) {
        Map<TenantId, RetentionSizeCutoff> holding = new HashMap<>(cuts);
        holding.entrySet().removeIf(cut -> !cut.getValue().holds(cut.getKey(), config));
        return new DroppedDays(today, days.atLeast(config.days()), holding);
    }

    DroppedDays asOf(LocalDate day, RetentionDays configured) {
        Map<TenantId, RetentionSizeCutoff> current = new HashMap<>(cuts);
        current.replaceAll((tenant, cut) -> cut.asOf(day));
        return new DroppedDays(day, configured, current);
    }

    DroppedDays with(Map<TenantId, RetentionSizeCutoff> further) {
        Map<TenantId, RetentionSizeCutoff> all = new HashMap<>(cuts);
        all.putAll(further);
        return new DroppedDays(today, days, all);
    }

    DroppedDays withoutCut(TenantId tenant) {
        Map<TenantId, RetentionSizeCutoff> others = new HashMap<>(cuts);
        others.remove(tenant);
        return new DroppedDays(today, days, others);
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add(firstKept(today, days.general()).toString());
        lines.add("today " + today + " " + days.general());
        new TreeMap<>(days.ofTenants()).forEach((tenant, own) -> lines.add("days " + tenant + " " + own));
        new TreeMap<>(cuts).forEach((tenant, cut) -> lines.add("size " + tenant + " " + cut.firstKept() + " "
                + cut.reason().name() + " " + cut.madeOn() + " " + cut.limitBytes()));
        return lines;
    }

    /// @param configuredDays stand for the general days in the file of an earlier release, which does not have them
    static DroppedDays parse(List<String> lines, int configuredDays) {
        int general = configuredDays;
        LocalDate today = LocalDate.parse(lines.get(0)).plusDays(Math.max(0, general - 1));
        Map<TenantId, Integer> ofTenants = new HashMap<>();
        Map<TenantId, RetentionSizeCutoff> cuts = new HashMap<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] words = line.split(" ", -1);
            switch (words[0]) {
                case "today" -> {
                    today = LocalDate.parse(words[1]);
                    general = Integer.parseInt(words[2]);
                }
                case "days" -> ofTenants.put(new TenantId(words[1]), Integer.parseInt(words[2]));
                case "size" -> cuts.put(new TenantId(words[1]), new RetentionSizeCutoff(
                        LocalDate.parse(words[2]),
                        RetentionDropReason.valueOf(words[3]),
                        LocalDate.parse(words[4]),
                        Long.parseLong(words[5])));
                default -> throw new IllegalArgumentException("a line begins with " + words[0]);
            }
        }
        return new DroppedDays(today, new RetentionDays(general, ofTenants), cuts);
    }
}
