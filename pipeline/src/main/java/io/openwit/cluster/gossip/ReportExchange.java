package io.openwit.cluster.gossip;

import io.openwit.model.NodeId;
import io.scalecube.cluster.transport.api.Message;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/// Sends this node's *report*, a short text with its figures, to the other members, and keeps their last ones. Best
/// effort and thread-safe.
///
/// Each second, a report goes to up to 16 members, in turn. So a larger cluster has older figures.
///
/// Design note: figures change every second. In a member's description, each change would make all members fetch it.
/// A page cannot ask the other admin ports instead, because they listen on loopback by default, and each may have its
/// own token. Postgres is no place for the figures either, because gateways have no connection to it.
public final class ReportExchange {
    /// Most members that get a report at a time. In a larger cluster they take turns, so the cost does not grow.
    static final int MAX_RECIPIENTS = 16;

    /// A longer report is ignored.
    static final int MAX_CHARS = 8_192;

    private static final String QUALIFIER = "openwit/report";
    private static final String START = "start";

    private final String start;
    private final Collection<String> addresses;
    private final KnownMembers members;
    private final BiConsumer<String, Message> transport;

    /// Guarded by `this`.
    private int turn;

    /// @param nanos when it arrived, by the monotonic clock
    public record Received(String text, long nanos) {}

    /// @param start the name of this start of the node
    /// @param addresses a live view of those of the other members
    ReportExchange(
            String start, Collection<String> addresses, KnownMembers members, BiConsumer<String, Message> transport) {
        this.start = start;
        this.addresses = addresses;
        this.members = members;
        this.transport = transport;
        turn = start.hashCode();
    }

    /// How many calls of [#send] it takes to reach each member of a cluster of this size.
    public static int turns(int members) {
        return Math.ceilDiv(members, MAX_RECIPIENTS);
    }

    /// @param isLast whether the node stops, so that all members get this report
    public synchronized void send(String text, boolean isLast) {
        Message message = Message.withData(text).qualifier(QUALIFIER).header(START, start).build();
        List<String> all = addresses.stream().sorted().toList();
        for (int left = isLast ? all.size() : Math.min(all.size(), MAX_RECIPIENTS); left > 0; left--) {
            turn = Math.floorMod(turn + 1, all.size());
            transport.accept(all.get(turn), message);
        }
    }

    /// The last report of a node's newest start, also after its end.
    public Optional<Received> find(NodeId node) {
        return members.findReport(node);
    }

    /// @return whether the message is a report
    boolean receive(Message message) {
        if (!QUALIFIER.equals(message.qualifier())) {
            return false;
        }
        if (message.<Object>data() instanceof String text && text.length() <= MAX_CHARS) {
            members.onReport(String.valueOf(message.header(START)), text);
        }
        return true;
    }
}
