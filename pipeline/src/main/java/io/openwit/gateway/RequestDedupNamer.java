package io.openwit.gateway;

import io.openwit.columnar.FingerprintHasher;
import io.openwit.columnar.SectionFingerprint;
import io.openwit.model.FingerprintKey;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Throttled;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.otlp.answer.TimeUniquenessChecker;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The rule for retries: decides which later request counts as a retry of this one. The ingest node drops rows whose
/// content and name it has seen, so the rule is the choice of the name. Losing an event is worse than storing a
/// duplicate.
///
/// | the request has | its name is | so a retry is |
/// |---|---|---|
/// | an `Idempotency-Key` | made from that, plus content if it has several sections | recognised |
/// | only rows that their content identifies, such as spans | none | recognised row by row |
/// | exact times | none; or its content, if it has several sections or pieces | recognised as a whole |
/// | coarse times | new | recognised if it was refused after some rows were taken, or its answer was lost |
/// | no times | new | recognised if it was refused after some rows were taken |
///
/// [RequestSections] defines the sections. In the last two cases [ExpectedRetries] passes the name on to the next equal
/// request, once. A request with coarse times whose client has left already shares the name of a recent equal request.
/// No name depends on the routes, so a retry is recognised by each node that still has the same resources.
///
/// Synchronised on itself: a worker names the rows, other threads report outcomes, and the source may report at any
/// time that the client is gone.
///
/// A request is recognised for each resource, because a change of nodes divides a retry in another way than its
/// original. An identity for each row would work too, but would fill the window that spans need.
final class RequestDedupNamer {
    /// Need not be secret, because the fingerprints of the parts are keyed.
    private static final FingerprintKey CONTENT_KEY = new FingerprintKey(0, 1);

    private final RequestDedupName newName;
    private final ExpectedRetries expectedRetries;

    /// Set if only their name identifies the rows.
    private @Nullable Named named;

    /// Whether an ingest node has, or may have, stored rows under their name.
    private boolean mayBeTaken;

    private boolean isAnswerLost;
    private boolean isRemembered;

    /// @param content fingerprint of all rows
    /// @param loan null if no row has a time; with times, equal requests happened at the same moment
    private record Named(RequestDedupName content, RequestDedupName name, ExpectedRetries.@Nullable Loan loan) {}

    /// @param newName unique; the names of its pieces, fewer than 2^20, are unique too
    RequestDedupNamer(RequestDedupName newName, ExpectedRetries expectedRetries) {
        this.newName = newName;
        this.expectedRetries = expectedRetries;
    }

    /// Returns the name of the request's rows. Called once, when they have been read, unless their content identifies
    /// them all and the request has no given name.
    ///
    /// @param given as [ExportRequest#name]
    /// @param sections all rows of the request
    /// @param byResource whether each resource has its own section
    /// @param times how well the times of the rows identify the request
    RequestDedupName name(
            @Nullable RequestDedupName given,
            List<SectionFingerprint> sections,
            boolean byResource,
            TimeUniquenessChecker.Precision times) {
        // The fingerprint of a single section covers all rows, so its name need not cover them.
        boolean isWhole = sections.size() == 1;
        if (given != null) {
            return isWhole || !byResource ? given : withContent(given, content(sections));
        }
        return switch (times) {
            case EXACT -> isWhole ? RequestDedupName.NONE : content(sections);
            case COARSE -> inheritedOrNew(content(sections), true);
            case NONE -> inheritedOrNew(content(sections), false);
        };
    }

    private static RequestDedupName content(List<SectionFingerprint> sections) {
        if (sections.size() == 1) {
            return new RequestDedupName(sections.getFirst().high(), sections.getFirst().low());
        }
        FingerprintHasher content = new FingerprintHasher(CONTENT_KEY);
        sections.forEach(section -> content.add(section.high(), section.low()));
        return new RequestDedupName(content.high(), content.low());
    }

    /// Two requests with one key are different if any resource differs, so none of their sections may match.
    private static RequestDedupName withContent(RequestDedupName given, RequestDedupName content) {
        FingerprintHasher both = new FingerprintHasher(CONTENT_KEY);
        both.add(given.high(), given.low());
        both.add(content.high(), content.low());
        return new RequestDedupName(both.high(), both.low());
    }

    private synchronized RequestDedupName inheritedOrNew(RequestDedupName content, boolean haveTimes) {
        // One lock covers all steps, because another worker may be naming another attempt of the same request.
        synchronized (expectedRetries) {
            RequestDedupName inherited = expectedRetries.take(content);
            RequestDedupName borrowed =
                    inherited == null && haveTimes && isAnswerLost ? expectedRetries.borrow(content) : null;
            if (borrowed != null) {
                // This request is not remembered. If it is another client's event, its retry needs a new name.
                return borrowed;
            }
            RequestDedupName name = inherited == null ? newName : inherited;
            named = new Named(content, name, haveTimes ? expectedRetries.lend(content, name) : null);
            mayBeTaken = inherited != null;
            rememberLostAnswer();
            return name;
        }
    }

    /// Whether a retry is recognised only if the source reports a lost answer.
    synchronized boolean needsLostAnswer() {
        return named != null && named.loan != null;
    }

    /// Notes the outcome of reading the request, or of one of its parts.
    synchronized void partEnded(Outcome outcome) {
        mayBeTaken |= switch (outcome) {
            case Accepted accepted -> accepted.rows() + accepted.duplicates() > 0;
            case Unavailable _ -> true;
            case Throttled _,Rejected _ -> false;
        };
    }

    /// Notes the answer, before the client gets it. The request is remembered if the client will retry and some rows
    /// may be stored already.
    synchronized void answered(Outcome answer) {
        if (named != null && (answer instanceof Throttled || answer instanceof Unavailable)) {
            boolean isBorrowed = named.loan != null && expectedRetries.withdraw(named.loan);
            if (mayBeTaken || isBorrowed) {
                remember();
            }
        }
    }

    /// Notes that the client does not get the answer.
    synchronized void answerLost() {
        isAnswerLost = true;
        rememberLostAnswer();
    }

    /// Without times, an equal request may come much later and be another event, so such a request is not remembered.
    private void rememberLostAnswer() {
        if (isAnswerLost && needsLostAnswer()) {
            remember();
        }
    }

    private void remember() {
        if (named != null && !isRemembered) {
            isRemembered = true;
            expectedRetries.add(named.content, named.name);
        }
    }
}
