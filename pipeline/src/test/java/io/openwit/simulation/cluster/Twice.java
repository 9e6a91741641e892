package io.openwit.simulation.cluster;

/// The cases in which a row is stored twice. Source: docs/guarantees.md#duplicates, "When a row is stored twice".
enum Twice {
    NO_IDENTITY("no identity"),
    LATE("late retry"),
    NODE_OUT_OF_REACH("first node out of reach"),
    OVERLAP("overlap"),
    PARTIAL_COPY("partial copy");

    private final String title;

    Twice(String title) {
        this.title = title;
    }

    /// The name of the case in the document.
    String title() {
        return title;
    }
}
