package io.openwit.cli.client;

import java.net.http.HttpRequest;
import java.nio.ByteBuffer;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;

/// The body of an HTTP request, passed to the client as one buffer.
///
/// Design note: the JDK's publishers copy each body into new buffers. In a benchmark, the node in the same process
/// would pay for collecting them.
///
/// @param bytes from position to limit; borrowed until the request has ended
record BorrowedBody(ByteBuffer bytes) implements HttpRequest.BodyPublisher {
    @Override
    public long contentLength() {
        return bytes.remaining();
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ByteBuffer> client) {
        AtomicBoolean isOver = new AtomicBoolean();
        client.onSubscribe(new Flow.Subscription() {
            @Override
            public void request(long buffers) {
                if (!isOver.getAndSet(true)) {
                    client.onNext(bytes.slice());
                    client.onComplete();
                }
            }

            @Override
            public void cancel() {
                isOver.set(true);
            }
        });
    }
}
