package io.openwit.base.deadletter;

import static io.openwit.base.keys.ValueType.GIB;
import static io.openwit.base.keys.ValueType.MIB;
import static io.openwit.base.keys.ValueType.TIB;
import static io.openwit.base.keys.ValueType.size;

import io.openwit.base.keys.ConfigKey;
import io.openwit.base.keys.KeySection;

/// The keys for the dead letters.
public final class DeadLetterSettings {
    public static final KeySection SECTION = new KeySection();

    public static final ConfigKey<Long> DEADLETTER_MAX_BYTES = SECTION.key(
            "deadletter.max_bytes", size(MIB, TIB), GIB,
            "bytes of all dead letters: half for batches, a quarter for Kafka records, a quarter for rejected rows");

    private DeadLetterSettings() {}
}
