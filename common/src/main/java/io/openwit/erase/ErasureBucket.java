package io.openwit.erase;

import java.util.Locale;

/// A place outside the node's disk to which the node writes rows: a prefix in a bucket, or a directory.
public record ErasureBucket(Kind kind, String url) {
    /// Stands for the URL of a used bucket whose file in `DATA_DIR/buckets` is missing or damaged.
    public static final String UNKNOWN = "an unknown URL";

    /// What the place holds.
    public enum Kind {
        LAKE("the lake", ErasurePlace.STORAGE), COPY("the copy of the WAL", ErasurePlace.WAL),
        ARCHIVE("the archive", ErasurePlace.ARCHIVE);

        private final String words;

        /// The eraser of this place also erases the bucket, while that is turned on.
        final ErasurePlace place;

        Kind(String words, ErasurePlace place) {
            this.words = words;
            this.place = place;
        }

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Override
    public String toString() {
        return kind.words + " at " + url;
    }
}
