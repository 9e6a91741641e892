package io.openwit.source.kafka;

import org.jspecify.annotations.Nullable;

/// Kafka failed or refused a request. The message is one line for the operator.
public final class KafkaFailure extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean tooLong;

    public KafkaFailure(String message) {
        super(message);
        tooLong = false;
    }

    public KafkaFailure(String message, Throwable cause) {
        this(message, cause, false);
    }

    /// @param tooLong as [#isTooLong] says
    KafkaFailure(String message, @Nullable Throwable cause, boolean tooLong) {
        super(message, cause);
        this.tooLong = tooLong;
    }

    /// Whether the brokers refused a commit because its texts are too long.
    boolean isTooLong() {
        return tooLong;
    }

    /// Another member has taken this one's place in the group. If this node joined again, the two would take it from
    /// each other for ever, so the operator has to decide.
    static KafkaFailure fenced(String why) {
        return new KafkaFailure(why + ": this node reads nothing from Kafka until it is restarted");
    }
}
