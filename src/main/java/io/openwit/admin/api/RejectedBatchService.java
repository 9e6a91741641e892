package io.openwit.admin.api;

import io.openwit.admin.AdminCaller;
import io.openwit.base.deadletter.BatchDeadLetter;
import io.openwit.base.deadletter.BatchDeadLetterStore;
import io.openwit.base.deadletter.RedriveResult;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.follower.deadletter.RecipientDeadLetters;
import io.openwit.follower.handoff.Handoff;
import io.openwit.follower.handoff.SetAsideResult;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The batches that storage or one output has refused, and what the admin address does with them. The letter of an
/// output has the id `BATCH@NAME`, and is also found by the id of its batch. Thread-safe.
public final class RejectedBatchService implements DeadLetterCollection {
    /// A handoff sets a batch aside in its next step, unless its disk or thread hangs.
    private static final int SET_ASIDE_SECONDS = 30;

    /// Only so many of the newest letters are grouped.
    private static final int MAX_COUNTED = 10_000;

    private final Optional<String> output;

    private final String suffix;

    /// Precedes a message for the operator; empty for storage.
    private final String whose;

    private final BatchDeadLetterStore letters;
    private final RecipientDeadLetters sender;
    private final DeadLetterPrinter printer;

    private record Listed(
            String id, Optional<String> output, TenantId tenant, Signal signal, long rows, long bytes, Instant at,
            String stage, String endpoint, String reason) {}

    private record Damaged(String id, Optional<String> output, String reason) {}

    public RejectedBatchService(RecipientDeadLetters sender, DeadLetterPrinter printer) {
        this.sender = sender;
        this.printer = printer;
        output = sender.output();
        letters = sender.letters();
        suffix = sender.suffix();
        whose = output.map(name -> "output " + name + ": ").orElse("");
    }

    @Override
    public Optional<String> output() {
        return output;
    }

    @Override
    public List<Record> newest(AdminCaller viewer, int limit) {
        List<Record> newest = new ArrayList<>();
        if (viewer.maySee(null)) {
            letters.damaged().forEach((batch, what) -> newest.add(new Damaged(batch + suffix, output, what)));
        }
        letters.all().reversed().stream()
                .filter(letter -> viewer.maySee(letter.tenant()))
                .map(this::listed)
                .forEach(newest::add);
        return newest.subList(0, Math.min(limit, newest.size()));
    }

    private Listed listed(BatchDeadLetter letter) {
        return new Listed(
                letter.batch() + suffix, output, letter.tenant(), letter.signal(), letter.rows(), letter.bytes(),
                letter.at(), letter.stage(), letter.endpoint(), letter.reason());
    }

    @Override
    public boolean has(String id, AdminCaller viewer) {
        Optional<BatchId> batch = batchOf(id);
        return batch.flatMap(letters::find).filter(letter -> viewer.maySee(letter.tenant())).isPresent()
                || batch.filter(letters.damaged()::containsKey).isPresent() && viewer.maySee(null);
    }

    /// @return empty if the id names no batch, or the letter of another output
    private Optional<BatchId> batchOf(String id) {
        String batch = id.endsWith(suffix) ? id.substring(0, id.length() - suffix.length()) : id;
        try {
            return Optional.of(BatchId.parse(batch));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    @Override
    public void count(AdminCaller viewer, DeadLetterGroups groups) {
        String source = output.map(name -> "output:" + name).orElse("handoff");
        if (viewer.maySee(null)) {
            DeadLetterCause damage = new DeadLetterCause("damaged", null, source, null);
            letters.damaged()
                    .forEach((batch, what) -> groups.add(damage, what, 1, 0, Instant.EPOCH, Stream.of(batch + suffix)));
        }
        List<BatchDeadLetter> visible = letters.all().reversed().stream()
                .filter(letter -> viewer.maySee(letter.tenant()))
                .limit(MAX_COUNTED + 1)
                .toList();
        if (visible.size() > MAX_COUNTED) {
            groups.leaveOutRest();
        }
        Map<String, String> patterns = new HashMap<>();
        for (BatchDeadLetter letter : visible) {
            String pattern = patterns.computeIfAbsent(letter.reason(), DeadLetterCause::patternOf);
            DeadLetterCause cause = new DeadLetterCause(pattern, letter.tenant(), source, letter.signal());
            groups.add(cause, letter.reason(), 1, letter.rows(), letter.at(), Stream.of(letter.batch() + suffix));
        }
    }

    @Override
    public Optional<DeadLetterContent> content(String id, AdminCaller viewer) throws IOException {
        Optional<BatchId> batch = batchOf(id);
        Optional<String> damage = batch.map(letters.damaged()::get).filter(_ -> viewer.maySee(null));
        Optional<BatchDeadLetter> found = batch.flatMap(letters::find).filter(letter -> viewer.maySee(letter.tenant()));
        if (damage.isPresent() || found.isEmpty()) {
            return damage.map(what -> DeadLetterContent.without(what, null));
        }
        BatchDeadLetter letter = found.get();
        if (letter.stage().equals(BatchDeadLetter.READ)) {
            return Optional.of(DeadLetterContent.without(letter.reason(), letter.tenant()));
        }
        return Optional.of(new DeadLetterContent(
                letter.reason(),
                letter.tenant(),
                letter.batch(),
                Optional.of(letter.signal()),
                printer.firstRows(letters, letter),
                true,
                Optional.empty()));
    }

    @Override
    public void show(String id, OutputStream out) throws IOException {
        BatchId batch = batchOf(id).orElseThrow();
        String damage = letters.damaged().get(batch);
        if (damage != null) {
            throw new IOException(whose + "batch " + batch + " cannot be shown: " + damage);
        }
        Optional<BatchDeadLetter> letter = letters.find(batch);
        if (letter.isPresent()) {
            printer.print(letters, letter.get(), output, out);
        }
    }

    @Override
    public RedriveResult redrive(List<String> ids, AdminCaller viewer) throws IOException, InterruptedException {
        Set<BatchId> named = ids.stream().flatMap(id -> batchOf(id).stream()).collect(Collectors.toSet());
        List<String> damages = new ArrayList<>();
        letters.damaged().forEach((batch, what) -> {
            if (viewer.maySee(null) && (ids.isEmpty() || named.contains(batch))) {
                damages.add("batch " + batch + " is not sent: " + what);
            }
        });
        List<BatchDeadLetter> chosen = letters.all().stream()
                .filter(letter -> viewer.maySee(letter.tenant()))
                .filter(letter -> ids.isEmpty() || named.contains(letter.batch()))
                .toList();
        RedriveResult all = new RedriveResult(0, damages.size(), damages).plus(sender.send(chosen));
        return new RedriveResult(all.stored(), all.refused(), all.reasons().stream().map(why -> whose + why).toList());
    }

    /// Asks one handoff after the other, because only one of them has the batch.
    @Override
    public boolean setAside(String id, AdminCaller viewer) throws IOException, InterruptedException {
        Optional<BatchId> batch = batchOf(id);
        if (batch.isEmpty()) {
            return false;
        }
        for (Handoff handoff : sender.handoffs()) {
            SetAsideResult result;
            try {
                result = handoff.setAside(batch.get(), viewer::maySee).get(SET_ASIDE_SECONDS, TimeUnit.SECONDS);
            } catch (ExecutionException | TimeoutException e) {
                throw new IOException(whose + "the thread that delivers batches is not responding: see the node's"
                        + " alarms", e);
            }
            if (result instanceof SetAsideResult.Refused(String why)) {
                throw new IOException(whose + "batch " + batch.get() + " stays in the WAL, " + why);
            }
            if (result instanceof SetAsideResult.Done) {
                return true;
            }
        }
        return false;
    }
}
