package io.openwit.admin;

import java.util.Map;
import java.util.Optional;

/// What `/health/ready` says about the node, besides its alarms.
///
/// @param ready whether the node accepts traffic
/// @param state why it does or does not, such as `draining`
/// @param detail what the operator can do about the state; empty if there is nothing to do
/// @param role of the process, such as `standalone`
/// @param doors the open doors: name to HOST:PORT, in the order of the `ready` line
/// @param syncOnWrite whether this node forces rows to the disk before it acknowledges them
public record NodeStatus(
        boolean ready,
        String state,
        Optional<String> detail,
        String node,
        String role,
        Map<String, String> doors,
        boolean syncOnWrite) {}
