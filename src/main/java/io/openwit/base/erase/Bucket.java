package io.openwit.base.erase;

import java.util.Locale;

/// A place outside the node's disk to which the node writes rows: a prefix in a bucket, or a directory.
public record Bucket(Kind kind, String url) {
    /// Stands for a URL that release 0.3.0 has not recorded.
    public static final String UNKNOWN = "an unknown URL";

    /// What the place holds.
    public enum Kind {
        LAKE("the lake", Place.STORAGE), COPY("the copy of the WAL", Place.WAL), ARCHIVE("the archive", Place.ARCHIVE);

        private final String words;

        /// The eraser of this place also erases the bucket, while that is turned on.
        final Place place;

        Kind(String words, Place place) {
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
