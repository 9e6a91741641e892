package io.openwit.admin;

import static io.openwit.admin.Answers.error;
import static io.openwit.admin.Answers.json;

import io.openwit.admin.AdminApi.Letters;
import io.openwit.admin.AdminApi.Viewer;
import io.openwit.base.deadletter.Redriven;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/// Serves `/api/deadletters` and the paths below it, for all kinds of dead letters on this node. Thread-safe.
final class LetterPaths {
    /// Limits the letters of each kind in one answer.
    private static final int MAX_LETTERS = 1000;

    private static final String DEFAULT_LETTERS = "100";

    private final List<Letters> kinds;

    LetterPaths(List<Letters> kinds) {
        this.kinds = kinds;
    }

    /// The paths for the letters of one output; empty if this node has no such output.
    Optional<LetterPaths> of(String output) {
        List<Letters> own = kinds.stream().filter(kind -> kind.output().equals(Optional.of(output))).toList();
        return own.isEmpty() ? Optional.empty() : Optional.of(new LetterPaths(own));
    }

    /// @param limitText number of letters of each kind; null for the default
    void list(@Nullable String limitText, Viewer viewer, Response response, Callback callback) throws IOException {
        String text = limitText == null ? DEFAULT_LETTERS : limitText;
        int limit = text.matches("\\d{1,4}") ? Integer.parseInt(text) : 0;
        if (limit < 1 || limit > MAX_LETTERS) {
            error(response, callback, HttpStatus.BAD_REQUEST_400, "limit must be 1 to " + MAX_LETTERS);
            return;
        }
        try {
            List<Map<String, @Nullable Object>> found = new ArrayList<>();
            for (Letters kind : kinds) {
                found.addAll(kind.newest(viewer, limit));
            }
            json(response, callback, HttpStatus.OK_200, Map.of("dead_letters", found));
        } catch (IOException e) {
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, String.valueOf(e.getMessage()));
        }
    }

    void show(String id, Viewer viewer, Response response, Callback callback) {
        HeldOutput out = new HeldOutput(response, "application/x-ndjson");
        try {
            List<Letters> found = kindsOf(id, viewer);
            if (found.isEmpty()) {
                unknown(id, response, callback);
                return;
            }
            for (Letters kind : found) {
                kind.show(id, out);
            }
            out.send();
            callback.succeeded();
        } catch (IOException e) {
            if (out.begun()) {
                callback.failed(e);
            } else {
                error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, String.valueOf(e.getMessage()));
            }
        }
    }

    /// A batch can have a letter for storage, and one for each output.
    private List<Letters> kindsOf(String id, Viewer viewer) throws IOException {
        List<Letters> found = new ArrayList<>();
        for (Letters kind : kinds) {
            if (kind.has(id, viewer)) {
                found.add(kind);
            }
        }
        return found;
    }

    /// A letter of another tenant gets the same answer as one that does not exist.
    private static void unknown(String id, Response response, Callback callback) {
        error(response, callback, HttpStatus.NOT_FOUND_404, "no dead letter " + id);
    }

    /// Moves a batch to the dead letters of each recipient that it waits for. Succeeds if the batch is there already.
    void setAside(String id, Viewer viewer, Response response, Callback callback) throws IOException {
        String batch = id.split("@", -1)[0];
        List<String> moved = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        try {
            for (Letters kind : kinds) {
                try {
                    if (kind.has(id, viewer) || kind.setAside(id, viewer)) {
                        moved.add(batch + kind.output().map(name -> "@" + name).orElse(""));
                    }
                } catch (IOException e) {
                    failures.add(String.valueOf(e.getMessage()));
                }
            }
            if (!failures.isEmpty()) {
                moved.forEach(letter -> failures.add(letter + " is a dead letter"));
                error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, String.join("; ", failures));
            } else if (moved.isEmpty()) {
                error(response, callback, HttpStatus.NOT_FOUND_404,
                        "batch " + id + " is not waiting to be delivered from this node: see `openwit batch " + batch
                                + "`");
            } else {
                json(response, callback, HttpStatus.OK_200,
                        moved.equals(List.of(id)) ? Map.of("id", id) : Map.of("id", id, "letters", moved));
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, "the node is stopping");
        }
    }

    /// Sends letters again. Sends none if one of the ids does not exist.
    ///
    /// @param names ids, separated by white space; blank for all letters
    void redrive(String names, Viewer viewer, Response response, Callback callback) {
        try {
            send(names, viewer, response, callback);
        } catch (IOException e) {
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, String.valueOf(e.getMessage()));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, "the node is stopping");
        }
    }

    private void send(String names, Viewer viewer, Response response, Callback callback)
            throws IOException, InterruptedException {
        Map<Letters, List<String>> chosen = new LinkedHashMap<>();
        if (names.isBlank()) {
            kinds.forEach(kind -> chosen.put(kind, List.of()));
        } else {
            for (String id : new LinkedHashSet<>(List.of(names.strip().split("\\s+")))) {
                List<Letters> found = kindsOf(id, viewer);
                if (found.isEmpty()) {
                    unknown(id, response, callback);
                    return;
                }
                found.forEach(kind -> chosen.computeIfAbsent(kind, absent -> new ArrayList<>()).add(id));
            }
        }
        Redriven all = Redriven.NONE;
        for (Map.Entry<Letters, List<String>> kind : chosen.entrySet()) {
            all = all.plus(redrive(kind.getKey(), kind.getValue(), viewer));
        }
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("stored", all.stored());
        fields.put("refused", all.refused());
        fields.put("reasons", all.reasons());
        json(response, callback, HttpStatus.OK_200, fields);
    }

    /// Sends the letters of one kind. A failure counts as a refusal, so that the other kinds are still sent.
    private static Redriven redrive(Letters kind, List<String> ids, Viewer viewer) throws InterruptedException {
        try {
            return kind.redrive(ids, viewer);
        } catch (IOException e) {
            return new Redriven(0, Math.max(1, ids.size()), List.of(String.valueOf(e.getMessage())));
        }
    }
}
