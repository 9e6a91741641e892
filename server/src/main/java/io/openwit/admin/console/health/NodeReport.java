package io.openwit.admin.console.health;

import io.openwit.admin.api.DeadLetterCount;
import io.openwit.admin.console.verdict.FlowSummary;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// What a member sends to the others each second, as JSON. A later release may add fields, and renames none.
///
/// Gossip is signed but not encrypted, so a report names no tenant and has no details of alarms.
///
/// @param tls whether its admin port uses TLS
/// @param last whether the node has stopped delivering, so that its backlog stays as it is
/// @param absentWithRows the ingest nodes that it has seen go and that may hold rows, for members that started later
/// @param starting whether the node began a moment ago
/// @param digests by the name of their section
/// @param deadLetters null until the node has counted them
record NodeReport(
        @Nullable FlowSummary flow, boolean tls, boolean last, List<String> absentWithRows, boolean starting,
        Map<String, ConfigDigests.Digest> digests, @Nullable DeadLetterCount deadLetters) {}
