package io.openwit.follower.handoff.flight;

import io.grpc.Status;
import io.openwit.base.model.NodeId;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.handoff.DeliveryBacklog;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.HandoffConfig.Acknowledge;
import io.openwit.follower.handoff.Recipient;
import java.util.List;

/// Decides what happens to the batches that had no answer when their stream ended, and whether their lane pauses. The
/// table in [FlightHandoff] shows the cases. Owned by the handoff's thread.
final class StreamFailures {
    /// The pause between two tries of a batch that was sent alone, while the endpoint does not work for others either.
    private static final long PROBE_PAUSE_NANOS = 1_000_000_000L;

    /// More batches than this are not sent alone only because streams break.
    private static final int MAX_PROBED = 64;

    private final Acknowledge acknowledge;
    private final String endpoint;
    private final Recipient recipient;
    private final SignalSendQueues lanes;
    private final RejectedBatchPolicy refusals;
    private final NodeId sender;
    private final Telemetry telemetry;

    /// @param sender this node
    StreamFailures(HandoffConfig config, DeliveryBacklog<?> backlog, SignalSendQueues lanes, RejectedBatchPolicy refusals, NodeId sender) {
        acknowledge = config.acknowledge();
        endpoint = config.endpoint().toString();
        recipient = backlog.recipient;
        this.lanes = lanes;
        this.refusals = refusals;
        this.sender = sender;
        telemetry = backlog.telemetry;
    }

    /// The endpoint has ended a stream.
    ///
    /// @param unanswered the batches that were in flight, the oldest first
    /// @param why the endpoint's words
    void ended(SignalSendQueue lane, List<FlightDelivery> unanswered, Status status, String why, long now) {
        if (status.getCode() == Status.Code.ABORTED) {
            unanswered.forEach(lane::await);
            lane.failed(now, why);
            telemetry.alarms().raise(Alarm.STALE_SENDER, endpoint, endpoint
                    + " takes this node for one that has been replaced: " + why
                    + "; stop the other process that runs as node " + sender);
        } else if (status.getCode() == Status.Code.UNAUTHENTICATED
                || status.getCode() == Status.Code.PERMISSION_DENIED) {
            unanswered.forEach(lane::await);
            unreachable(lane, now, why);
        } else if (!unanswered.isEmpty() && (RejectedBatchPolicy.isRefusal(status) || status.isOk() && lane.isAlone)) {
            refused(lane, unanswered, why, now);
        } else {
            broken(lane, unanswered, why, now);
        }
    }

    /// The endpoint has refused a stream for the content of one of its batches, perhaps.
    ///
    /// @param unanswered the batches that were in flight, at least one
    private void refused(SignalSendQueue lane, List<FlightDelivery> unanswered, String why, long now) {
        lanes.count("refused");
        if (lane.isAlone) {
            for (FlightDelivery delivery : unanswered) {
                if (refusals.refusedAlone(lane.signal, delivery, now)) {
                    delivery.history.finalRefusal = why;
                    lane.await(delivery);
                } else {
                    refusals.postpone(lane, delivery, why, "until the server has rejected it "
                            + RejectedBatchPolicy.MAX_REFUSALS + " times and has taken another batch", now);
                }
            }
            lane.recovered();
            clearUnreachable();
            return;
        }
        unanswered.forEach(delivery -> refusals.refusedTogether(delivery, now));
        boolean refusesAll = refusals.refusesAll(now);
        if (!refusesAll) {
            lane.recovered(); // the endpoint works, so the pause stays short
        }
        if (!refusesAll || mayBeAtFault(lane, unanswered.getFirst())) {
            // Most servers read a stream in order, so the refused batch is the first without an answer, or soon after
            // it.
            int suspects = acknowledge == Acknowledge.PER_STREAM ? unanswered.size() : SignalSendQueue.MAX_ALONE_STREAMS;
            unanswered.stream().limit(suspects).forEach(lanes.alone(lane.signal)::await);
            unanswered.stream().skip(suspects).forEach(lane::await);
        } else {
            unanswered.forEach(lane::await);
        }
        lane.failed(now, "");
    }

    /// A stream has broken for a reason that says nothing about its batches, or was silent for too long.
    void broken(SignalSendQueue lane, List<FlightDelivery> unanswered, String why, long now) {
        if (lane.isAlone) {
            for (FlightDelivery delivery : unanswered) {
                if (refusals.broke(lane.signal, delivery, now)) {
                    refusals.postponeBroken(lane, delivery, why, now);
                    lane.recovered();
                    clearUnreachable();
                    return;
                }
                lane.awaitUntil(delivery, now + PROBE_PAUSE_NANOS);
            }
        } else if (!unanswered.isEmpty()) {
            boolean mayBeAtFault = mayBeAtFault(lane, unanswered.getFirst());
            for (FlightDelivery delivery : unanswered) {
                if (mayBeAtFault) {
                    delivery.history.broke(now);
                    lanes.alone(lane.signal).await(delivery);
                } else {
                    lane.await(delivery);
                }
            }
        }
        unreachable(lane, now, why);
    }

    /// Whether a batch may be the reason why streams of its lane break: several in a row have broken there. Then the
    /// batches in flight are sent alone.
    private boolean mayBeAtFault(SignalSendQueue lane, FlightDelivery oldest) {
        return lane.brokeAgainAt(oldest) && lanes.alone(lane.signal).waiting() < MAX_PROBED;
    }

    /// The endpoint cannot be used at present. The lane pauses.
    void unreachable(SignalSendQueue lane, long now, String why) {
        lane.failed(now, why);
        refusals.trouble();
        telemetry.alarms().raise(
                recipient.failing(), recipient.subject(),
                recipient + ": " + why + "; batches are kept and sent when it is back");
    }

    /// The endpoint has taken a batch, so it works and knows this node.
    void taken() {
        telemetry.alarms().clear(Alarm.STALE_SENDER, endpoint);
        clearUnreachable();
    }

    private void clearUnreachable() {
        for (SignalSendQueue lane : lanes) {
            if (!lane.trouble().isEmpty() && !lane.isIdle()) {
                return;
            }
        }
        telemetry.alarms().clear(recipient.failing(), recipient.subject());
    }
}
