package io.openwit.follower.cost;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The result of `openwit cost`, and a page of the admin port. Bytes are those of uncompressed OTLP.
///
/// @param from the first arrival that was found, and `to` the last; empty without rows
/// @param readShare of the rows; if it is below 1, all figures are scaled up and so are estimates
/// @param largest the largest lines of the dimensions that name a kind of row or a key
/// @param by the largest lines of each dimension
/// @param wouldSend by the selection of the output; like the next four, empty without an output
/// @param sent what the sent record shows
/// @param sentUnknown rows about which the record says nothing, or not yet
/// @param errorsLeftOut error logs and failed spans that the selection would leave out
/// @param errorsLeftOutBy their log patterns and span names
/// @param missing what the archive or the record lacks in this time
/// @param notes why a figure is an estimate
public record CostReport(
        Optional<String> from, Optional<String> to, double readShare, Total total, List<Line> largest,
        Map<String, List<Line>> by, Optional<Total> wouldSend, Optional<Total> sent, Optional<Total> sentUnknown,
        Optional<Total> errorsLeftOut, Optional<List<Line>> errorsLeftOutBy, List<Suggestion> suggestions,
        List<String> missing, List<String> notes) {

    public record Total(long rows, long bytes) {}

    /// @param key users' text
    /// @param share of all bytes
    /// @param estimate whether rows and bytes are not exact
    /// @param series of a metric; an estimate
    /// @param widestAttribute the attribute of a metric that has the most values, with an estimate of their number
    public record Line(
            String dimension, String key, long rows, long bytes, double share, boolean estimate, Optional<Long> series,
            Optional<String> widestAttribute, Optional<Long> values) {}

    /// An entry for `select`, and about what it alone would save.
    ///
    /// @param yaml lines without control characters
    /// @param errors error logs and failed spans among the rows
    public record Suggestion(String title, String yaml, long rows, long bytes, double share, long errors) {}
}
