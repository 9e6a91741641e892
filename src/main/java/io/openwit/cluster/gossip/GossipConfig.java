package io.openwit.cluster.gossip;

import java.time.Duration;
import java.util.List;

/// @param host address to listen on
/// @param port port to listen on; 0 picks a free one
/// @param advertisedHost at which other members reach this one
/// @param advertisedPort 0 for the port that is listened on
/// @param seeds HOST:PORT of members that are asked for all others, again and again; a host may have many addresses
public record GossipConfig(String host, int port, String advertisedHost, int advertisedPort, List<String> seeds) {
    /// Interval between two pings, each to another member.
    static final Duration PING_INTERVAL = Duration.ofMillis(500);

    /// A member that does not answer within this time is asked through others, and is then suspect.
    static final Duration PING_TIMEOUT = Duration.ofMillis(200);

    /// A suspect member counts as lost after this many ping intervals, times the binary logarithm of the cluster's
    /// size.
    static final int SUSPICION_MULTIPLIER = 3;

    /// Interval between two exchanges of the whole table, each with a random member.
    static final Duration SYNC_INTERVAL = Duration.ofSeconds(2);

    /// Interval at which news are passed on.
    static final Duration GOSSIP_INTERVAL = Duration.ofMillis(100);

    /// Limits the wait for an answer that is asked for only once.
    static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(1);

    public GossipConfig {
        seeds = List.copyOf(seeds);
    }
}
