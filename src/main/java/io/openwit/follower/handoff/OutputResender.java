package io.openwit.follower.handoff;

/// A [Resender] for an output. It sends only the rows that the output selects, so it counts them itself.
public interface OutputResender extends Resender {
    /// What has become of the selected rows.
    ///
    /// @param rejected rows that a `partial_success` has counted, without naming them
    /// @param rejection the backend's words about the last of these; empty if there are none
    record RowResults(long taken, long refused, long rejected, String rejection) {
        public static final RowResults NONE = new RowResults(0, 0, 0, "");

        public RowResults plus(RowResults later) {
            return new RowResults(taken + later.taken, refused + later.refused, rejected + later.rejected,
                    later.rejected > 0 ? later.rejection : rejection);
        }
    }

    /// The rows so far. Complete after [#awaitAnswers].
    RowResults results();
}
