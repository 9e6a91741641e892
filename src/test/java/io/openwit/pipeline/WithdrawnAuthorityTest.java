package io.openwit.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.base.tls.Authority;
import io.openwit.base.tls.Authority.Signed;
import io.openwit.base.tls.ClientTls;
import io.openwit.base.tls.DoorClient;
import io.openwit.guards.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The operator removes a CA from the file of a running node.
@Tag(Effort.SLOW)
class WithdrawnAuthorityTest {
    private static final List<String> DOORS = List.of("grpc", "http", "bulk", "flight", "admin");

    @TempDir
    private Path directory;

    /// A client with its session, and its first connection.
    private record Client(ClientTls tls, String door, String protocol, DoorClient first) {}

    @Test
    void itsClientsLoseTheirConnectionsAndSessionsAtEachDoor() throws Exception {
        Authority kept = new Authority(directory, "kept");
        Authority removed = new Authority(directory, "removed");
        Signed own = kept.sign("door");
        Signed withdrawn = removed.sign("acme");
        Path authorities = Files.writeString(
                directory.resolve("clients.pem"), Files.readString(kept.file()) + Files.readString(removed.file()));
        Map<String, String> settings = Shape.common(directory.resolve("data"), "n1");
        for (String section : List.of("ingestion.grpc", "ingestion.http", "ingest_node", "storage_node", "admin")) {
            settings.put(section + ".tls.enabled", "true");
            settings.put(section + ".tls.cert_path", own.certificate().toString());
            settings.put(section + ".tls.key_path", own.key().toString());
            settings.put(section + ".tls.client_ca_path", authorities.toString());
        }
        List<Client> clients = new ArrayList<>();
        try (NodeInJvm node = NodeInJvm.start(directory, "standalone", settings)) {
            for (String door : DOORS) {
                for (String protocol : List.of("TLSv1.3", "TLSv1.2")) {
                    ClientTls tls = ClientTls.of(withdrawn.trusting(kept));
                    clients.add(new Client(tls, door, protocol, connect(node, tls, door, protocol)));
                    assertThat(clients.getLast().first.isServed()).as("%s %s", door, protocol).isTrue();
                }
            }

            Files.writeString(authorities, Files.readString(kept.file()));

            for (Client client : clients) {
                client.first.awaitEnd();
            }
            ClientTls valid = ClientTls.of(own.trusting(kept));
            for (Client client : clients) {
                try (DoorClient again = connect(node, client.tls, client.door, client.protocol);
                        DoorClient other = connect(node, valid, client.door, client.protocol)) {
                    assertThat(again.isServed()).as("%s %s", client.door, client.protocol).isFalse();
                    assertThat(other.isServed()).as("%s %s", client.door, client.protocol).isTrue();
                }
            }
        } finally {
            for (Client client : clients) {
                client.first.close();
            }
        }
    }

    private static DoorClient connect(NodeInJvm node, ClientTls tls, String door, String protocol)
            throws IOException {
        return new DoorClient(tls, node.port(door), protocol, door.equals("admin") ? "http/1.1" : "h2");
    }
}
