package io.openwit.admin.api;

import io.openwit.admin.ConsolePage;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.storage.files.Usage;
import io.openwit.storage.publish.move.ImportProgress;
import io.openwit.storage.publish.move.LakeImport;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The pages of `openwit lake import`.
///
/// @param importer empty if the storage has no lake
public record ImportPages(Optional<LakeImport> importer, Telemetry telemetry) {

    public Map<String, @Nullable Object> order() throws ConsolePage.UnknownException {
        found().order();
        return state();
    }

    public Map<String, @Nullable Object> state() throws ConsolePage.UnknownException {
        ImportProgress progress = found().progress();
        Usage.Held left = found().left();
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("running", progress.isRunning());
        fields.put("finished", progress.hasEnded());
        fields.put("files", progress.files());
        fields.put("bytes", progress.bytes());
        fields.put("rows", progress.rows());
        fields.put("files_left", Math.max(0, left.files()));
        fields.put("bytes_left", Math.max(0, left.bytes()));
        fields.put("failure", progress.failure().orElse(null));
        fields.put("refused", progress.refusals());
        fields.put("damaged", telemetry.alarms().standing().get(Alarm.STORAGE_PARQUET_DAMAGED.label()));
        return fields;
    }

    private LakeImport found() throws ConsolePage.UnknownException {
        return importer.orElseThrow(
                () -> new ConsolePage.UnknownException("this node has no lake: set lake.warehouse and restart it"));
    }
}
