package io.openwit.cli.files;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.foreign.ProtoFields;
import io.openwit.wire.otlp.wire.ByteSink;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import io.openwit.wire.otlp.wire.MetricKind;
import io.openwit.wire.otlp.wire.Tags.DataTag;
import io.openwit.wire.otlp.wire.Tags.EntryTag;
import io.openwit.wire.otlp.wire.Tags.RequestTag;
import io.openwit.wire.otlp.wire.Wire;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// The rows of an OTLP request in protobuf.
final class OtlpRows {
    private static final JsonFactory JSON = new JsonFactory();
    private static final Pattern ARRAY_OF_ROWS = Pattern.compile("(?i)log_?records|spans|data_?points");

    private final Wire wire = new Wire();

    /// A [Slice] for each row.
    private final List<Long> rows = new ArrayList<>();

    OtlpRows(Signal signal, ByteSink request) throws MalformedRequestException {
        wire.open(request.array(), request.length(), request.length());
        find(Slice.of(0, request.length()), 0, signal == Signal.METRICS ? 4 : 2);
    }

    /// @param level 0 for the request, 2 for a scope, and 4 for the data of a metric
    private void find(long message, int level, int lastLevel) throws MalformedRequestException {
        for (ProtoFields field = new ProtoFields(wire, message); field.next();) {
            boolean leadsToRows = switch (level) {
                case 0 -> field.tag() == RequestTag.RESOURCE_ENTRIES;
                case 1, 2 -> field.tag() == EntryTag.CONTENT;
                case 3 -> MetricKind.ofTag(field.tag()) != null;
                default -> field.tag() == DataTag.DATA_POINTS;
            };
            if (leadsToRows && level == lastLevel) {
                rows.add(field.value());
            } else if (leadsToRows) {
                find(field.value(), level + 1, lastLevel);
            }
        }
    }

    List<ProtoFields> fields() {
        return rows.stream().map(row -> new ProtoFields(wire, row)).toList();
    }

    /// The line on which each row begins, by its position in the protobuf.
    ///
    /// @param json the request before it was converted
    Map<Integer, Long> lines(String json, long firstLine) {
        Map<Integer, Long> lines = new HashMap<>(Map.of(0, firstLine));
        Iterator<Long> row = rows.iterator();
        try (JsonParser parser = JSON.createParser(json)) {
            while (row.hasNext() && parser.nextToken() != null) {
                JsonStreamContext array = parser.getParsingContext().getParent();
                if (parser.hasToken(JsonToken.START_OBJECT) && array.inArray()
                        && ARRAY_OF_ROWS.matcher(String.valueOf(array.getParent().getCurrentName())).matches()) {
                    lines.put(Slice.at(row.next()), firstLine + parser.currentTokenLocation().getLineNr() - 1);
                }
            }
            return lines;
        } catch (IOException _) {
            return Map.of(0, firstLine); // this parser is stricter than the one that converted the request
        }
    }
}
