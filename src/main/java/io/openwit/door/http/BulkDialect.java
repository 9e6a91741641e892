package io.openwit.door.http;

import static io.netty.handler.codec.http.HttpResponseStatus.NOT_FOUND;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.base.model.HttpPath;
import io.openwit.base.model.Signal;
import io.openwit.door.BodyReader.Packing;
import io.openwit.gateway.Encoding;
import io.openwit.wire.otlp.answer.OtlpAnswers;
import io.openwit.wire.otlp.answer.RpcStatus;
import io.openwit.wire.otlp.loglines.BulkTranscoder;
import io.openwit.wire.otlp.wire.ShortText;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The bulk API of Elasticsearch below `/es`, and the requests that shippers make before they send.
final class BulkDialect extends Dialect {
    private static final String ROOT = "/es";

    /// The group is the index. Older clients put a type after it.
    private static final Pattern BULK = Pattern.compile(ROOT + "(?:/([^/]+)(?:/[^/]+)?)?/_bulk");

    /// Where shippers look for their templates and policies, or install them.
    private static final Pattern SET_UP = Pattern.compile(
            ROOT + "/_(?:ilm|index_template|component_template|template|data_stream|ingest|nodes)(?:/.*)?");

    /// Later failures of a request have no reason of their own, so that the answer stays in proportion to the request.
    private static final int MAX_REASONS = 100;

    private static final String LICENCE = """
            {"license":{"uid":"openwit","type":"basic","mode":"basic","status":"active"},\
            "features":{"ilm":{"available":false,"enabled":false}}}""";

    private final String about;

    BulkDialect(String version) {
        about = """
                {"name":"openwit","cluster_name":"openwit","cluster_uuid":"openwit",\
                "version":{"number":%s,"build_flavor":"default"},"tagline":"You Know, for Search"}"""
                .formatted(quoted(version));
    }

    @Override
    public List<HttpPath> paths() {
        return List.of(
                new HttpPath(
                        "POST", ROOT + "/_bulk",
                        "Takes log records as Elasticsearch bulk; also with `PUT`, and as `/es/INDEX/_bulk`.",
                        CALLERS,
                        "The actions `index` and `create`. The query and the media type are ignored. Other headers are"
                                + " those of `/v1/logs`.",
                        "200 when the rows are in the WAL, with an item for each action: 201, or 400 if it is rejected."
                                + " 413 beyond " + BulkTranscoder.MAX_ACTIONS + " actions." + ERRORS),
                new HttpPath(
                        "GET", ROOT, "Tells the version in `ingestion.http.elasticsearch_version`.", "Any client.", "",
                        "200, also below `/es` for the licence, the cluster's health, templates, policies, pipelines"
                                + " and data streams. The node keeps none of these."));
    }

    @Override
    boolean owns(String path) {
        return path.equals(ROOT) || path.startsWith(ROOT + "/");
    }

    @Override
    Signal signal() {
        return Signal.LOGS;
    }

    @Override
    @Nullable
    HttpAnswer probe(RequestHead head, String path) {
        if (BULK.matcher(path).matches()) {
            return null;
        }
        if (SET_UP.matcher(path).matches()) {
            return HttpAnswer.ofJson(head.onlyReads() ? "{}" : "{\"acknowledged\":true}");
        }
        return switch (head.onlyReads() ? path : "") {
            case ROOT -> HttpAnswer.ofJson(about);
            case ROOT + "/_license", ROOT + "/_xpack" -> HttpAnswer.ofJson(LICENCE);
            case ROOT + "/_cluster/health" -> HttpAnswer.ofJson("{\"cluster_name\":\"openwit\",\"status\":\"green\"}");
            default -> HttpAnswer.ofJson(failure(404, "OpenWit serves only the bulk API: POST to /es/_bulk"))
                    .as(NOT_FOUND);
        };
    }

    @Override
    boolean takes(String method, String path) {
        return method.equals("PUT") || super.takes(method, path);
    }

    @Override
    Plan plan(RequestHead head, String path, Packing declared) {
        String index = BULK.matcher(path).replaceFirst("$1");
        BulkTranscoder bulk = new BulkTranscoder(new String(index.getBytes(ISO_8859_1), UTF_8));
        // After `"errors":true`, Fluent Bit sends the stored documents again as well.
        boolean tellsErrors = !head.isFrom("Fluent-Bit");
        return new Plan(
                Encoding.FOREIGN, bulk, declared, true,
                accepted -> items(bulk, tellsErrors && accepted.rejected() > 0));
    }

    /// Filebeat reads the items by position. Fluent Bit and Vector search the text, so it has this order and no blanks.
    private static HttpAnswer items(BulkTranscoder bulk, boolean hasErrors) {
        StringBuilder json = new StringBuilder("{\"took\":1,\"errors\":").append(hasErrors).append(",\"items\":[");
        int failures = 0;
        for (int i = 0; i < bulk.actions(); i++) {
            String reason = bulk.failure(i);
            json.append(i == 0 ? "{\"" : ",{\"").append(bulk.action(i)).append("\":");
            if (reason.isEmpty()) {
                json.append("{\"status\":201}}");
            } else {
                json.append(failure(400, ++failures > MAX_REASONS ? "see the dead letters" : reason)).append('}');
            }
        }
        return HttpAnswer.ofJson(json.append("]}").toString());
    }

    private static String failure(int status, String reason) {
        return "{\"status\":" + status + ",\"error\":{\"type\":\"illegal_argument_exception\",\"reason\":"
                + quoted(ShortText.of(reason, RpcStatus.MAX_MESSAGE_CHARS)) + "}}";
    }

    private static String quoted(String text) {
        StringBuilder json = new StringBuilder();
        OtlpAnswers.quote(json, text);
        return json.toString();
    }

    /// Logstash and the official clients refuse a server without this header.
    @Override
    HttpAnswer adapt(RequestHead head, HttpAnswer answer) {
        return super.adapt(head, answer).with(Map.of("X-Elastic-Product", "Elasticsearch"));
    }
}
