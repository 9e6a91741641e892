package io.openwit.admin.api;

import io.openwit.admin.AdminApi.BatchPage;
import io.openwit.admin.AdminApi.KafkaPage;
import io.openwit.base.keys.Config;
import io.openwit.door.kafka.KafkaSettings;
import io.openwit.door.kafka.KafkaStatus;
import io.openwit.door.kafka.PartitionStatus;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Shows the status of the Kafka source and of its partitions, for the admin port.
public final class KafkaPages {
    private KafkaPages() {}

    public static KafkaPage of(Config config, KafkaStatus status) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("client", status.client());
        fields.put("brokers", config.get(KafkaSettings.KAFKA_BROKERS).orElseThrow());
        fields.put("group", config.get(KafkaSettings.KAFKA_GROUP_ID));
        String reading = status.partitions().isEmpty() ? "waiting" : "reading";
        fields.put("state", status.failure() != null ? "failing" : reading);
        fields.put("failure", status.failure());
        return new KafkaPage(fields, status.partitions().stream().map(KafkaPages::page).toList());
    }

    private static BatchPage page(PartitionStatus partition) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("topic", partition.partition().topic());
        fields.put("partition", partition.partition().number());
        fields.put("rule", partition.rule());
        fields.put("position", known(partition.position()));
        fields.put("committed", known(partition.committed()));
        fields.put("end", partition.end().isPresent() ? partition.end().getAsLong() : null);
        fields.put("lag", partition.end().isPresent() && partition.committed() >= 0
                ? Math.max(0, partition.end().getAsLong() - partition.committed())
                : null);
        fields.put("paused_since", partition.pause().map(pause -> pause.since().toString()).orElse(null));
        fields.put("paused_why", partition.pause().map(PartitionStatus.Pause::why).orElse(null));
        return new BatchPage(partition.tenant().orElse(null), fields);
    }

    private static @Nullable Long known(long offset) {
        return offset < 0 ? null : offset;
    }
}
