package io.openwit.follower.handoff.otlp.client;

import io.openwit.base.net.Hosts;
import io.openwit.base.net.Proxies;
import io.openwit.base.net.Proxies.Via;
import io.openwit.base.tls.ClientTls;
import io.openwit.follower.handoff.otlp.Reply;
import java.net.URI;
import java.util.Optional;

/// Where a client connects to.
///
/// @param host a name or an IP address, without brackets
/// @param tls empty for a connection in plain text
record BackendAddress(String host, int port, Optional<ClientTls> tls, Proxies proxies) {

    /// An older connection gets no further request, so that an output follows a name that has got another address.
    static final long MAX_AGE_NANOS = 120_000_000_000L;

    /// @param tls used if the scheme is `https`; empty for the CAs of the JVM
    static BackendAddress of(URI url, Optional<ClientTls> tls) {
        String host = Hosts.of(url);
        if (host == null) {
            throw new IllegalArgumentException("the endpoint has no valid host name");
        }
        boolean isSecure = "https".equalsIgnoreCase(url.getScheme());
        int portOfScheme = isSecure ? 443 : 80;
        return new BackendAddress(
                host.replaceAll("[\\[\\]]", ""),
                Hosts.portOf(url) < 0 ? portOfScheme : Hosts.portOf(url),
                isSecure ? Optional.of(tls.orElseGet(ClientTls::ofJvm)) : Optional.empty(),
                Proxies.OF_PROCESS);
    }

    /// Names the proxy in a failure, because the proxy may be its cause.
    static Reply naming(Optional<Via> proxy, Reply reply) {
        return proxy.isPresent() && reply instanceof Reply.Failed failed
                ? new Reply.Failed(
                        failed.why() + "; sent through " + proxy.get(), failed.delay(), failed.isUnanswered(),
                        failed.isThrottled())
                : reply;
    }
}
