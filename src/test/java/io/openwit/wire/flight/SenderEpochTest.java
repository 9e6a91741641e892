package io.openwit.wire.flight;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.base.model.NodeId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class SenderEpochTest {
    /// Ingest nodes and storage of different releases talk to each other.
    @Test
    void theBytesOnTheWireStayTheSame() throws IOException {
        SenderEpoch notice = new SenderEpoch(new NodeId("n1"), 7);
        byte[] message = "\n\24openwit.sender-epoch\22\4n1 7".getBytes(ISO_8859_1);

        assertThat(SenderEpoch.METHOD.getFullMethodName()).isEqualTo("arrow.flight.protocol.FlightService/DoAction");
        assertThat(SenderEpoch.METHOD.streamRequest(notice).readAllBytes()).isEqualTo(message);
        assertThat(SenderEpoch.METHOD.parseRequest(new ByteArrayInputStream(message))).isEqualTo(notice);
    }
}
