package io.openwit.base.telemetry;

import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Conditions that need the operator's attention. `/health/ready` and the gauge `openwit_alarm` show them, and the log
/// has one line when an alarm is raised and one when it is cleared. Thread-safe.
///
/// An alarm can have several *subjects*, such as endpoints. It stands until it is cleared for each of them.
public final class Alarms {
    private static final Logger LOG = Logger.getLogger(Alarms.class.getName());
    private static final String NO_SUBJECT = "";
    private static final String BY_TENANT = "; rows by tenant: ";

    /// Details by name, then by subject.
    private final Map<String, Map<String, String>> standing = new TreeMap<>();

    private final Metrics metrics;

    Alarms(Metrics metrics) {
        this.metrics = metrics;
        for (Alarm alarm : Alarm.values()) {
            if (alarm.hasFixedName()) {
                metrics.alarms.initLabelValues(alarm.label());
            }
        }
    }

    /// Raises an alarm, or updates its detail.
    ///
    /// @param detail one line: what happened, where, and what to do
    public void raise(Alarm alarm, String detail) {
        raise(alarm, NO_SUBJECT, detail);
    }

    /// Raises an alarm for one of its subjects, or updates the detail.
    public synchronized void raise(Alarm alarm, String subject, String detail) {
        String name = alarm.label(subject);
        if (standing.computeIfAbsent(name, absent -> new TreeMap<>()).put(subject, detail) == null) {
            metrics.alarms.labelValues(name).set(1);
            LOG.log(Level.WARNING, "alarm raised: {0}: {1}", new Object[] {name, detail});
        }
    }

    /// Raises an alarm if there is a detail, and clears it otherwise.
    public void set(Alarm alarm, String subject, Optional<String> detail) {
        detail.ifPresentOrElse(words -> raise(alarm, subject, words), () -> clear(alarm, subject));
    }

    public void clear(Alarm alarm) {
        clear(alarm, NO_SUBJECT);
    }

    public synchronized void clear(Alarm alarm, String subject) {
        String name = alarm.label(subject);
        Map<String, String> subjects = standing.get(name);
        if (subjects == null || subjects.remove(subject) == null) {
            return;
        }
        boolean isNameEnough = subject.isEmpty() || !name.equals(alarm.label());
        LOG.log(Level.INFO, "alarm cleared: {0}", isNameEnough ? name : name + ": " + subject);
        if (subjects.isEmpty()) {
            standing.remove(name);
            metrics.alarms.labelValues(name).set(0);
        }
    }

    public synchronized boolean isRaised(Alarm alarm, String subject) {
        return standing.getOrDefault(alarm.label(subject), Map.of()).containsKey(subject);
    }

    /// The part of a detail that names tenants. A closing parenthesis must follow it, for [#withoutTenants].
    public static String rowsByTenant(String tenants) {
        return BY_TENANT + tenants;
    }

    /// A detail for a reader that must not learn the names of tenants.
    public static String withoutTenants(String detail) {
        return detail.replaceAll(BY_TENANT + "[^)]*", "");
    }

    /// The details of all current alarms by name, one line for each subject. A shared detail appears once.
    public synchronized Map<String, String> standing() {
        Map<String, String> details = new TreeMap<>();
        standing.forEach(
                (name, subjects) -> details.put(name, String.join("\n", new LinkedHashSet<>(subjects.values()))));
        return details;
    }
}
