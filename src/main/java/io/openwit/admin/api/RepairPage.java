package io.openwit.admin.api;

import io.openwit.base.model.Signal;
import io.openwit.storage.lake.repair.LakeRepair;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The answer to `openwit lake repair`.
public final class RepairPage {
    private RepairPage() {}

    public static Map<String, @Nullable Object> of(LakeRepair.Result result) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("repaired", result.changes().isPresent());
        result.changes().ifPresent(changes -> {
            fields.put("finding", changes.finding());
            fields.put("registered", changes.registered().stream().map(Signal::label).toList());
            fields.put("table_files", changes.tableFiles());
            fields.put("kept_files", changes.keptFiles());
        });
        fields.put("lost_files", result.lostFiles());
        fields.put("restore_from", result.restoreFrom().map(Instant::toString).orElse(null));
        return fields;
    }
}
