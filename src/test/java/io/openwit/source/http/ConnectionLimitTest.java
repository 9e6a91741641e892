package io.openwit.source.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.openwit.source.DoorFixture;
import io.openwit.telemetry.Alarm;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {
    @Test
    void idleConnectionsMakeRoomForOthers() throws Exception {
        try (DoorFixture door = new DoorFixture()) {
            Server server = new Server();
            ServerConnector connector = new ServerConnector(server);
            connector.setHost("127.0.0.1");
            connector.setIdleTimeout(Duration.ofMinutes(5).toMillis());
            server.addConnector(connector);
            server.addBean(new ConnectionLimit(2, connector, door.telemetry.alarms()));
            server.start();
            try (Socket one = answered(connector);
                    Socket two = answered(connector);
                    Socket three = answered(connector)) {
                assertThat(three.isConnected()).isTrue();
                assertThat(List.of(one, two)).anyMatch(ConnectionLimitTest::isClosedByServer);
            } finally {
                server.stop();
            }
        }
    }

    /// A connection that has been used once.
    private static Socket answered(ServerConnector connector) throws IOException {
        Socket socket = new Socket("127.0.0.1", connector.getLocalPort());
        socket.setSoTimeout(60_000);
        socket.getOutputStream().write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(US_ASCII));
        assertThat(socket.getInputStream().read()).isEqualTo('H');
        return socket;
    }

    private static boolean isClosedByServer(Socket socket) {
        try {
            socket.setSoTimeout(1_000);
            socket.getInputStream().readAllBytes();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    @Test
    void anAlarmStandsWhileClientsAreKeptWaiting() throws Exception {
        try (DoorFixture door = new DoorFixture()) {
            Server server = new Server();
            ServerConnector connector = new ServerConnector(server);
            connector.setHost("127.0.0.1");
            server.addConnector(connector);
            server.addBean(new ConnectionLimit(2, connector, door.telemetry.alarms()));
            server.start();
            try {
                try (Socket _ = new Socket("127.0.0.1", connector.getLocalPort());
                        Socket _ = new Socket("127.0.0.1", connector.getLocalPort());
                        Socket _ = new Socket("127.0.0.1", connector.getLocalPort())) {
                    await().until(
                            () -> door.telemetry.alarms().standing().containsKey(Alarm.HTTP_CONNECTIONS_FULL.label()));
                }
                await().until(() -> door.telemetry.alarms().standing().isEmpty());
            } finally {
                server.stop();
            }
        }
    }
}
