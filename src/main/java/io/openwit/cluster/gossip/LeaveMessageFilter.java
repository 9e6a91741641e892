package io.openwit.cluster.gossip;

import io.openwit.cluster.gossip.MemberRecords.Entry;
import io.scalecube.cluster.membership.MemberStatus;
import io.scalecube.cluster.membership.MembershipEvent;
import io.scalecube.cluster.transport.api.Message;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// Keeps the goodbyes of unknown members from scalecube-cluster. Thread-safe.
///
/// The library adds a `LEAVING` record to its table also for a member that it has never known or has removed already.
/// It never removes such a record, and sends it to all other members. Where nodes come and go, the table would grow
/// until it fits into no packet.
///
/// Source: `onLeavingDetected` and `onDeadMemberDetected` in its `MembershipProtocolImpl`.
final class LeaveMessageFilter {
    /// The status of each member that the library has added and not removed, by the name of its start.
    private final Map<String, MemberStatus> members = new ConcurrentHashMap<>();

    void follow(MembershipEvent event) {
        if (event.isRemoved()) {
            members.remove(event.member().id());
        } else {
            members.put(event.member().id(), event.isLeaving() ? MemberStatus.LEAVING : MemberStatus.ALIVE);
        }
    }

    /// The message without the goodbyes that the library would keep for ever; empty if nothing else is in it.
    Optional<Message> filter(Message message) {
        if (MemberRecords.hasTable(message)) {
            // A member that is known to leave may be removed before the library's thread reads this message.
            Predicate<Entry> isNeedless =
                    entry -> isGoodbye(entry) && members.get(entry.member().id()) != MemberStatus.ALIVE;
            List<Entry> kept = MemberRecords.table(message).stream().filter(isNeedless.negate()).toList();
            return Optional.of(Message.with(message).data(MemberRecords.tableOf(kept)).build());
        }
        // News of a known member always pass, because the library records each gap in a sender's news. They end
        // seconds before the member is removed. A message has one piece of news.
        boolean isOfStranger = MemberRecords.news(message).stream()
                .anyMatch(entry -> isGoodbye(entry) && !members.containsKey(entry.member().id()));
        return isOfStranger ? Optional.empty() : Optional.of(message);
    }

    private static boolean isGoodbye(Entry entry) {
        return entry.status() == MemberStatus.LEAVING;
    }
}
