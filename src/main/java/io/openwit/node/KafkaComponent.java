package io.openwit.node;

/// Names the thread of the [KafkaDoor].
public final class KafkaComponent {
    public static final String LOOP = KafkaDoor.LOOP;

    private KafkaComponent() {}
}
