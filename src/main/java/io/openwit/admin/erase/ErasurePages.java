package io.openwit.admin.erase;

import io.openwit.admin.AdminApi;
import io.openwit.base.erase.Bucket;
import io.openwit.base.erase.Eraser;
import io.openwit.base.erase.Erasure;
import io.openwit.base.erase.Erasures;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.TenantId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The erasures of this node, for the admin address. Thread-safe.
public record ErasurePages(NodeId node, Erasures erasures, Neighbours neighbours) implements AdminApi.Erasing {
    private static final String ERASING = "it is being erased";

    @Override
    public Map<String, @Nullable Object> plan(TenantId tenant) throws IOException {
        Map<String, @Nullable Object> places = new LinkedHashMap<>();
        for (Eraser eraser : erasures.erasers()) {
            places.put(eraser.place().label(), describe(eraser, tenant));
        }
        Map<String, @Nullable Object> page = new LinkedHashMap<>();
        page.put("node", node.value());
        page.put("places", places);
        page.put("watch", neighbours.storage().isPresent() ? erasures.watch(tenant) : "");
        page.put("turned_off", turnedOff(erasures.buckets().names()));
        page.putAll(neighbours.fields());
        return page;
    }

    private List<String> turnedOff(Set<String> buckets) {
        return buckets.stream().sorted().flatMap(name -> erasures.buckets().whyOutOfReach(name).stream()).toList();
    }

    private static @Nullable String describe(Eraser eraser, TenantId tenant) {
        try {
            return eraser.describe(tenant).orElse(null);
        } catch (IOException e) {
            return "unknown: " + e.getMessage();
        }
    }

    @Override
    public Map<String, @Nullable Object> order(
            TenantId tenant, String id, String watch, String ingestNodes, boolean isHeld, String client)
            throws IOException {
        List<BatchId> cuts = new ArrayList<>();
        Set<NodeId> takingPart = new HashSet<>();
        for (String line : ingestNodes.lines().map(String::strip).filter(line -> !line.isEmpty()).toList()) {
            String[] words = line.split(" ", 2);
            takingPart.add(new NodeId(words[0]));
            if (words.length == 2) {
                cuts.add(BatchId.parse(words[1]));
            }
        }
        erasures.order(new Erasures.Order(tenant, id, client, cuts, takingPart, isHeld, neighbours.senders()), watch);
        return state(tenant);
    }

    @Override
    public void hold(TenantId tenant, boolean isHeld) {
        if (!isHeld) {
            erasures.release(tenant);
        } else if (erasures.find(tenant).isPresent()) {
            erasures.hold(tenant);
        }
    }

    @Override
    public Map<String, @Nullable Object> state(TenantId tenant) {
        Optional<Erasure> last = erasures.find(tenant);
        Map<String, String> waits = erasures.waits(tenant);
        Map<String, String> unfinished = new LinkedHashMap<>();
        List<String> done = new ArrayList<>();
        for (Eraser eraser : last.isPresent() ? erasures.erasers() : List.<Eraser>of()) {
            if (last.orElseThrow().done().contains(eraser.place())) {
                done.add(eraser.place().label());
            } else {
                unfinished.put(eraser.place().label(), waits.getOrDefault(eraser.place().label(), ERASING));
            }
        }
        Set<String> owed = last.map(Erasure::owed).orElse(Set.of());
        for (String name : new TreeSet<>(owed)) {
            if (erasures.buckets().whyOutOfReach(name).isEmpty()) {
                unfinished.put(erasures.buckets().findTurnedOn(name).map(Bucket::toString).orElse(name),
                        waits.getOrDefault(name, ERASING));
            }
        }
        Map<String, @Nullable Object> page = new LinkedHashMap<>();
        page.put("node", node.value());
        page.put("ordered", last.map(Erasure::ordered).orElse(null));
        page.put("order", last.map(Erasure::orderId).orElse(null));
        page.put("cut", last.map(erasure -> erasure.cuts().get(node)).orElse(null));
        page.put("finished", last.filter(Erasure::isFinished).isPresent());
        page.put("paused", erasures.isPaused(tenant));
        page.put("done", done);
        page.put("unfinished", unfinished);
        page.put("turned_off", turnedOff(owed));
        return page;
    }
}
