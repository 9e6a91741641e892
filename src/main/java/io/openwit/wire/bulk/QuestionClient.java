package io.openwit.wire.bulk;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.Recogniser;
import io.openwit.base.model.RowMask;
import java.util.Optional;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Asks one ingest node questions, and opens a [QuestionStream] when it needs one. Synchronised on itself.
final class QuestionClient implements Recogniser {
    private static final CallOptions OPTIONS =
            CallOptions.DEFAULT.withMaxInboundMessageSize(QuestionStream.MAX_RESPONSE_BYTES);

    private final Channel channel;
    private final String node;

    /// The metadata with which the node has accepted the stream of batches.
    private Metadata headers = new Metadata();

    private @Nullable QuestionStream stream;

    /// @param node the node's address, for the log
    QuestionClient(Channel channel, String node) {
        this.channel = channel;
        this.node = node;
    }

    /// Begins anew, because the node has accepted a new stream of batches. It may have been upgraded meanwhile.
    ///
    /// @param accepted the metadata of that stream, with the token
    synchronized void reconnected(Metadata accepted) {
        headers = accepted;
        if (stream != null) {
            stream.giveUp("the gateway has connected again");
            stream = null;
        }
    }

    @Override
    public synchronized Future<Optional<RowMask>> recognise(BatchHeader header) {
        if (stream == null || stream.needsSuccessor()) {
            stream = QuestionStream.start(
                    channel.newCall(BulkMethod.QUESTIONS_CLIENT, OPTIONS), BulkMethod.copy(headers), node);
        }
        return stream.recognise(header);
    }
}
