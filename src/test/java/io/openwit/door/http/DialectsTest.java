package io.openwit.door.http;

import static io.openwit.wire.otlp.foreign.Proto.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.base.model.Outcome;
import io.openwit.base.model.Outcome.Accepted;
import io.openwit.base.model.TenantId;
import io.openwit.door.DoorFixture;
import io.openwit.gateway.limits.Quota;
import io.openwit.wire.otlp.foreign.Proto;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

/// What holds for all protocols besides OTLP.
class DialectsTest extends DialectFixture {
    enum Sender {
        PROMETHEUS, LOKI, ELASTICSEARCH
    }

    private HttpResponse<String> oneRow(Sender sender, String... headers) throws Exception {
        byte[] series = message(1, Proto.pairs("__name__", "hello"), 2, message(1, 1.0, 2, NANOS / 1_000_000));
        return switch (sender) {
            case PROMETHEUS -> send("POST /api/v1/push", PROTOBUF, Snappy.compress(message(1, series)), headers);
            case LOKI -> send(
                    "POST /loki/api/v1/push", JSON, json("{'streams':[{'values':[['0','hello']]}]}"), headers);
            case ELASTICSEARCH -> send("POST /es/_bulk", JSON, json("{'index':{}}\n{'message':'hello'}\n"), headers);
        };
    }

    @ParameterizedTest
    @EnumSource
    void overloadAndQuotasGet503WithADelay(Sender sender) throws Exception {
        behind.quotas = Map.of(new TenantId("acme"), new Quota(1, Quota.UNLIMITED, 1, Quota.UNLIMITED));
        oneRow(sender);
        HttpResponse<String> atQuota = oneRow(sender);
        behind.quotas = Map.of();
        behind.node = _ -> new Outcome.Throttled(false, Duration.ofSeconds(2), "the WAL is full");
        HttpResponse<String> overloaded = oneRow(sender);

        assertAnswer(atQuota, 503, "quota");
        assertAnswer(overloaded, 503, "full");
        assertThat(List.of(atQuota, overloaded)).allMatch(each -> each.headers().firstValue("Retry-After").isPresent());
    }

    @ParameterizedTest
    @EnumSource
    void theTokenMayBeAPasswordOrAnApiKey(Sender sender) throws Exception {
        String encoded = Base64.getEncoder().encodeToString(json("id:" + DoorFixture.TOKEN));
        for (String credentials : List.of("Basic " + encoded, "ApiKey " + encoded, "ApiKey " + DoorFixture.TOKEN,
                "ApiKey id:" + DoorFixture.TOKEN)) {
            assertThat(oneRow(sender, "Authorization", credentials, "X-Scope-OrgID", "acme").statusCode())
                    .isBetween(200, 204);
            assertThat(behind.rows()).isOne();
        }
        assertAnswer(oneRow(sender, "Authorization", "ApiKey wrong"), 401, "unknown");
        assertAnswer(oneRow(sender, "X-Scope-OrgID", "globex"), 403, "X-Scope-OrgID");
        assertAnswer(oneRow(sender, "X-Scope-OrgID", "a.b"), 400, "X-Scope-OrgID");
    }

    @ParameterizedTest
    @EnumSource
    void aDryRunShowsTheRowAndStoresNothing(Sender sender) throws Exception {
        assertAnswer(oneRow(sender, "X-OpenWit-Dry-Run", "true"), 200, "\"hello\"");
        assertThat(behind.rows()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void aFormOfAForeignPageIsRefused(Sender sender) throws Exception {
        assertAnswer(oneRow(sender, "Origin", "https://a.example", "Content-Type", "multipart/form-data"), 403,
                "pages");
    }

    @ParameterizedTest
    @EnumSource
    void aDuplicateIsASuccessAndIsCountedOnRequest(Sender sender) throws Exception {
        behind.node = _ -> new Accepted(0, 1, 0, "");

        HttpResponse<String> answer = oneRow(sender, "X-OpenWit-Count-Rows", "true");

        assertThat(answer.statusCode()).isBetween(200, 204);
        assertThat(answer.headers().firstValue("X-OpenWit-Rows-Duplicate")).contains("1");
        assertThat(answer.headers().allValues("X-Prometheus-Remote-Write-Samples-Written")).doesNotContain("0");
    }

    @ParameterizedTest
    @CsvSource({
        "GET /ready, 200, ready", "GET /api/v1/write, 200, 1", "POST /api/v1/write?get_vm_proto_version=1, 200, 1",
        "HEAD /es, 200, ''", "GET /es/, 200, 8.19.0", "GET /es/_license, 200, active",
        "GET /es/_cluster/health, 200, green", "GET /es/_ilm/policy/filebeat, 200, {}",
        "PUT /es/_index_template/a, 200, acknowledged", "POST /es/logs/_doc, 404, /es/_bulk",
        "GET /es/_bulk, 405, POST", "POST /_bulk, 404, /es/_bulk"
    })
    void probesNeedNoToken(String line, int status, String words) throws Exception {
        HttpResponse<String> answer = send(line, JSON, new byte[0], "Authorization", "none");

        assertAnswer(answer, status, words);
        assertThat(answer.headers().firstValue("X-Elastic-Product").isPresent()).isEqualTo(line.contains("/es"));
    }

    @Test
    void theLimitAppliesAfterDecompressionAndItsAnswerNamesImport() throws Exception {
        byte[] large = Snappy.compress(new byte[DoorFixture.MAX_REQUEST_BYTES + 1]);

        for (String path : List.of("/v1/logs", "/api/v1/write", "/loki/api/v1/push", "/es/_bulk")) {
            assertAnswer(send("POST " + path, PROTOBUF, large, "Content-Encoding", "snappy"), 413, "openwit import");
        }
        assertAnswer(send("POST /api/v1/write", PROTOBUF, large, "User-Agent", "vmagent"), 400, "larger");
    }
}
