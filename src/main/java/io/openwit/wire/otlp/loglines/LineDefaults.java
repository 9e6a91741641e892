package io.openwit.wire.otlp.loglines;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Adds a service and a zone to a log line in JSON that lacks them. Immutable.
///
/// Design note: the line stays JSON, because the operator's rules must see the names of its members.
public final class LineDefaults {
    private static final JsonFactory JSON = JsonFactory.builder()
            .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS, JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS,
                    JsonReadFeature.ALLOW_BACKSLASH_ESCAPING_ANY_CHARACTER)
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    private final String serviceMember;
    private final ZoneId zone;

    public LineDefaults(Optional<String> service, ZoneId zone) {
        serviceMember = service.map(JsonStringEncoder.getInstance()::quoteAsUTF8)
                .map(name -> "\"service.name\":\"" + new String(name, ISO_8859_1) + "\",")
                .orElse("");
        this.zone = zone;
    }

    /// The member with the service, and a comma; empty if there is no service. Each character is a byte of UTF-8.
    public String serviceMember() {
        return serviceMember;
    }

    /// @param object has a character for each byte, like the result
    public String addTo(String object) {
        if (serviceMember.isEmpty() && zone.equals(ZoneOffset.UTC)) {
            return object;
        }
        StringBuilder out = new StringBuilder();
        int copied = 0;
        boolean hasService = false;
        try (JsonParser json = JSON.createParser(object)) {
            while (json.nextToken() != null) {
                LogNames.Field field = json.hasToken(JsonToken.VALUE_STRING) ? field(json.getParsingContext()) : null;
                hasService |= field == LogNames.Field.SERVICE;
                if (field == LogNames.Field.TIME && json.getTextLength() <= LineHeads.MAX_VALUE_CHARS) {
                    long nanos = LogTimes.ofText(json.getText(), zone);
                    if (nanos != LogTimes.ofText(json.getText())) {
                        out.append(object, copied, (int) json.currentTokenLocation().getCharOffset());
                        out.append('"').append(Instant.EPOCH.plusNanos(nanos)).append('"');
                        copied = (int) json.currentLocation().getCharOffset();
                    }
                }
            }
        } catch (IOException e) {
            // The node decides whether the line is valid, and gives the reason.
        }
        out.append(object, copied, object.length());
        return out.insert(1, hasService || object.indexOf('"') < 0 ? "" : serviceMember).toString();
    }

    /// The field of a member of the line, or of an object in the line.
    private static LogNames.@Nullable Field field(JsonStreamContext place) {
        String key = place.getCurrentName();
        if (key == null || place.getNestingDepth() > 2) {
            return null;
        }
        String path = place.getNestingDepth() == 1 ? key : place.getParent().getCurrentName() + '.' + key;
        LogNames.Name name = LineHeads.findName(path.equals("resource.service.name") ? key : path);
        return name == null ? null : name.field();
    }
}
