package io.openwit.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.BodyRejectedException;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Outcome.Rejected.Cause;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.AttributeNormalisation.KeyCase;
import io.openwit.rules.RowRules;
import io.openwit.source.SourceFixture;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// OpenWit's own code fails on some requests, and the client sends them again.
class PoisonRequestTrackerTest {
    private final FakeRejects rejects = new FakeRejects();
    private final List<RejectedRowSink.Rows> kept = rejects.kept;
    private final SourceFixture source = new SourceFixture(rejects);

    @AfterEach
    void close() {
        source.close();
    }

    private Outcome export(byte[] bytes) throws BodyRejectedException {
        return source.export(new TenantId("acme"), Signal.LOGS, RequestEncoding.PROTOBUF, bytes);
    }

    private void failToRead() {
        source.reading = () -> {
            throw new IllegalStateException("a mistake, made by the test");
        };
    }

    @Test
    void theSecondFailureIsADeadLetterWithTheWholeRequest() throws Exception {
        byte[] request = SourceFixture.request(Signal.LOGS, 3);
        failToRead();

        assertThat(export(request)).isInstanceOf(Unavailable.class);
        assertThat(kept).isEmpty();
        assertThat(export(SourceFixture.request(Signal.LOGS, 4))).as("another request").isInstanceOf(Unavailable.class);
        assertThat(export(request)).isInstanceOfSatisfying(Rejected.class, rejected -> assertThat(rejected.detail())
                .contains("keeps it as a dead letter"));

        assertThat(kept).singleElement().satisfies(letter -> {
            assertThat(letter.isWholeRequest()).isTrue();
            assertThat(letter.value()).isEqualTo(request);
            assertThat(letter.encoding()).isEqualTo(RequestEncoding.PROTOBUF);
            assertThat(letter.reason()).contains("internal error in OpenWit", "a mistake, made by the test");
        });
    }

    @Test
    void aRequestThatFailedOnceIsStoredIfTheFailureHasGone() throws Exception {
        byte[] request = SourceFixture.request(Signal.LOGS, 3);
        failToRead();
        assertThat(export(request)).isInstanceOf(Unavailable.class);
        source.reading = () -> {};

        assertThat(export(request)).isEqualTo(new Accepted(3, 0, 0, ""));
        assertThat(kept).isEmpty();
    }

    @Test
    void withoutRoomForDeadLettersTheClientKeepsTheRequest() throws Exception {
        byte[] request = SourceFixture.request(Signal.LOGS, 3);
        failToRead();
        rejects.hasRoom = false;
        for (int i = 0; i < 3; i++) {
            assertThat(export(request)).isInstanceOf(Unavailable.class);
        }
        rejects.hasRoom = true;

        assertThat(export(request)).isInstanceOf(Rejected.class);
        assertThat(kept).hasSize(1);
    }

    @Test
    void underRulesForSecretsTheClientKeepsTheRequest() throws Exception {
        byte[] request = SourceFixture.request(Signal.LOGS, 3);
        source.rules = new RowRules(Optional.empty(), false,
                new AttributeNormalisation(List.of("password"), List.of(), Map.of(), KeyCase.KEEP));
        failToRead();

        for (int i = 0; i < 3; i++) {
            assertThat(export(request)).isInstanceOf(Unavailable.class);
        }

        assertThat(kept).isEmpty();
        source.reading = () -> {};
        assertThat(export(request)).isEqualTo(new Accepted(3, 0, 0, ""));
    }

    @Test
    void aFullHeapIsNeverTheFaultOfARequest() throws Exception {
        byte[] request = SourceFixture.request(Signal.LOGS, 3);
        source.reading = () -> {
            throw new OutOfMemoryError("made by the test");
        };
        for (int i = 0; i < 3; i++) {
            assertThat(export(request)).isInstanceOf(Unavailable.class);
        }
        assertThat(kept).isEmpty();
    }

    @Test
    void onlyTheRequestThatMadeABatchFailIsKept() throws Exception {
        byte[] good = SourceFixture.request(Signal.LOGS, 3);
        byte[] bad = SourceFixture.request(Signal.LOGS, 4);
        // The node refuses every batch with rows of the bad request, as one that it cannot decode.
        source.node = batch -> batch.header().rows() >= 4
                ? new Rejected(Cause.MALFORMED, "no batch")
                : new Accepted(batch.header().rows(), 0, 0, "");
        List<CompletableFuture<Outcome>> together = List.of(async(good), async(bad));
        together.forEach(CompletableFuture::join);

        assertThat(export(good)).isInstanceOf(Accepted.class);
        assertThat(export(bad)).isInstanceOf(Rejected.class);

        assertThat(kept).singleElement().satisfies(letter -> assertThat(letter.value()).isEqualTo(bad));
    }

    private CompletableFuture<Outcome> async(byte[] request) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return export(request);
                    } catch (BodyRejectedException e) {
                        return e.outcome();
                    }
                },
                source.virtualThreads);
    }

    @Test
    void onlyTheNewestFailuresAreRemembered() throws Exception {
        PoisonRequestTracker failed = new PoisonRequestTracker(RejectedRowSink.COUNTED, () -> false, new FakeClocks());
        Unavailable failure = new Unavailable("failed", new IllegalStateException());
        ExportRequest unread = request(new byte[0]);
        for (long content = 0; content <= PoisonRequestTracker.MAX_REMEMBERED; content++) {
            failed.answer(unread, content, false, failure);
        }

        assertThat(failed.hasFailed(0)).isFalse();
        assertThat(failed.hasFailed(1)).isTrue();
        assertThat(failed.hasFailed(PoisonRequestTracker.MAX_REMEMBERED)).isTrue();
    }

    @Test
    void theContentOfARequestIsAllItsBytes() throws Exception {
        byte[] bytes = SourceFixture.request(Signal.LOGS, 3);
        byte[] changed = bytes.clone();
        changed[bytes.length - 1]++;

        assertThat(contentOf(bytes)).isEqualTo(contentOf(bytes.clone()));
        assertThat(contentOf(bytes)).isNotEqualTo(contentOf(changed));
        assertThat(contentOf(bytes)).isNotEqualTo(contentOf(Arrays.copyOf(bytes, bytes.length - 1)));
    }

    @Test
    void theChecksumOfABodyFollowsItsBytes() throws Exception {
        RequestBody body = request(new byte[] {1}).body();
        assertThat(body.checksum()).isEqualTo(contentOf(new byte[] {1}));

        body.write(new byte[] {2}, 0, 1);
        assertThat(body.checksum()).isEqualTo(contentOf(new byte[] {1, 2}));

        body.replace((_, _) -> {});
        assertThat(body.checksum()).isEqualTo(contentOf(new byte[0]));
    }

    private long contentOf(byte[] bytes) throws BodyRejectedException {
        return request(bytes).body().checksum();
    }

    private ExportRequest request(byte[] bytes) throws BodyRejectedException {
        RequestBody body = source.gateway.admission().newBody(TenantId.DEFAULT, "http");
        body.write(bytes, 0, bytes.length);
        return new ExportRequest(
                new Caller(TenantId.DEFAULT, "test", Set.of()), Signal.LOGS, RequestEncoding.PROTOBUF, body, null,
                "http");
    }
}
