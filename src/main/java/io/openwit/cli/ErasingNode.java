package io.openwit.cli;

import io.openwit.base.erase.Place;
import io.openwit.base.model.TenantId;
import io.openwit.base.process.CommandException;
import io.openwit.cli.client.AdminClient;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A node that `erase` has reached, with its last answers.
final class ErasingNode {
    private static final Logger LOG = Logger.getLogger(ErasingNode.class.getName());
    private static final String PATH = "/api/erase";

    private final AdminClient admin;
    private final String query;
    private final Map<String, @Nullable Object> plan;
    private Map<String, @Nullable Object> state = Map.of();

    /// Why the last call has failed; null if it has not.
    private @Nullable String failure;

    /// Asks the node what it has of the tenant.
    ErasingNode(AdminClient admin, TenantId tenant) throws CommandException, InterruptedException {
        this.admin = admin;
        query = "?tenant=" + tenant;
        plan = admin.get(PATH + "/plan" + query);
    }

    String name() {
        return String.valueOf(plan.get("node"));
    }

    boolean has(Place place) {
        return places().containsKey(place.label());
    }

    /// Maps each place of the node to what it has of the tenant, or to null.
    Map<?, ?> places() {
        return plan.get("places") instanceof Map<?, ?> places ? places : Map.of();
    }

    /// The name of the node's storage, as its senders know it.
    Optional<String> storage() {
        return Optional.ofNullable(plan.get("storage")).map(String::valueOf);
    }

    /// A list of the plan: `senders`, `endpoints`, `outputs`, `turned_off` or `cut_off`.
    List<?> listed(String field) {
        return plan.get(field) instanceof List<?> items ? items : List.of();
    }

    /// @param id the same for all nodes
    /// @param ingestNodes as the admin port takes them
    void order(String id, String ingestNodes, boolean isHeld) throws CommandException, InterruptedException {
        String watch = "&watch=" + Objects.requireNonNullElse(plan.get("watch"), "");
        state = admin.postBriefly(PATH + query + "&order=" + id + watch + "&hold=" + isHeld, ingestNodes);
    }

    /// When the node got its last order for the tenant; empty if it has had none.
    Optional<Instant> ordered() {
        return Optional.ofNullable(state.get("ordered")).map(time -> Instant.parse(time.toString()));
    }

    boolean hasOrderOf(ErasingNode other) {
        return Objects.equals(state.get("order"), other.state.get("order"));
    }

    /// The node's last batch before the erasure; empty before its order.
    Optional<String> cut() {
        return Optional.ofNullable(state.get("cut")).map(String::valueOf);
    }

    /// Reads the state again. A failure is noted, because the node may be restarting.
    void look() throws InterruptedException {
        try {
            state = admin.get(PATH + "/state" + query);
            failure = null;
        } catch (CommandException e) {
            failure = e.getMessage();
        }
    }

    /// Renews or ends the tenant's pause. If the call fails, the pause ends by itself. Thread-safe.
    void hold(boolean isHeld) throws InterruptedException {
        try {
            admin.postBriefly(PATH + "/hold" + query + "&hold=" + isHeld, "");
        } catch (CommandException e) {
            LOG.fine(() -> "the pause on " + name() + " has not changed: " + e.getMessage());
        }
    }

    boolean answers() {
        return failure == null;
    }

    boolean isFinished() {
        return Boolean.TRUE.equals(state.get("finished"));
    }

    /// Whether the node has finished, or is left with buckets that it has turned off.
    boolean hasDoneItsPart() {
        return isFinished() || (!turnedOff().isEmpty() && unfinished().isEmpty());
    }

    private List<?> turnedOff() {
        return state.get("turned_off") instanceof List<?> buckets ? buckets : List.of();
    }

    boolean isErasing(Place place) {
        return unfinished().containsKey(place.label());
    }

    private Map<?, ?> unfinished() {
        return state.get("unfinished") instanceof Map<?, ?> places ? places : Map.of();
    }

    /// The state in words, one line for each place that is not done.
    List<String> report() {
        List<String> lines = new ArrayList<>();
        if (state.get("done") instanceof List<?> done && !done.isEmpty()) {
            lines.add("erased: " + done.stream().map(String::valueOf).collect(Collectors.joining(", "))
                    + " (ordered " + state.get("ordered") + ")");
        }
        unfinished().forEach((place, wait) -> lines.add("NOT FINISHED: " + place + ": " + wait));
        turnedOff().forEach(why -> lines.add("NOT ERASED: " + why));
        if (failure != null && !isFinished()) {
            lines.add("NOT FINISHED: " + failure);
        } else if (state.get("ordered") == null) {
            lines.add("NOT ERASED: the node has had no order for this tenant");
        }
        return lines;
    }
}
