package io.openwit.loglines;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.JsonTokenizer;
import io.openwit.encoding.MalformedRequestException;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Adds a service and a zone to a log line in JSON that lacks them, and checks that the node will find its time.
/// It reads the lines of one file in their order. Not thread-safe.
///
/// Design note: the line stays JSON, because the operator's rules must see the names of its members.
public final class ImportLineDefaultsAdder {
    private static final JsonFactory JSON = JsonFactory.builder()
            .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS, JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS,
                    JsonReadFeature.ALLOW_BACKSLASH_ESCAPING_ANY_CHARACTER)
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    private final String serviceMember;
    private final ZoneId zone;
    private final RepeatedHourResolver hours = new RepeatedHourResolver();

    /// @param json with the defaults
    /// @param isValid whether the line is one JSON object
    public record Line(String json, boolean isValid, ImportTimeWarning doubt) {}

    public ImportLineDefaultsAdder(Optional<String> service, ZoneId zone) {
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
    public Line addTo(String object) {
        Scan scan = new Scan(object, false);
        StringBuilder out = scan.out.append(object, scan.copied, object.length());
        out.insert(1, scan.hasService || object.indexOf('"') < 0 ? "" : serviceMember);
        boolean lacksTime = scan.isValid && !scan.hasTime && scan.doubt.equals(ImportTimeWarning.NONE);
        return new Line(out.toString(), scan.isValid, lacksTime ? ImportTimeWarning.NO_TIME : scan.doubt);
    }

    /// Reads the members of an object, and copies it up to the last time that the zone changes.
    private final class Scan {
        final StringBuilder out = new StringBuilder();
        int copied;
        boolean isValid;
        boolean hasService;
        boolean hasLevel;
        boolean hasTime;
        ImportTimeWarning doubt = ImportTimeWarning.NONE;

        final LoggerSigns signs = new LoggerSigns();

        /// The signs beside which a member gives the time.
        long neededSigns;

        /// @param isWrapped whether the object is the message of another line
        Scan(String object, boolean isWrapped) {
            try (JsonParser json = JSON.createParser(object)) {
                json.nextToken();
                while (!json.getParsingContext().inRoot() && json.nextToken() != null) {
                    if (json.hasToken(JsonToken.FIELD_NAME)) {
                        member(object, json, isWrapped);
                    }
                }
                isValid = json.nextToken() == null;
                hasTime |= neededSigns != 0 && signs.allowsTime(neededSigns);
            } catch (IOException e) {
                // The node decides whether the line is valid, and gives the reason.
            }
        }

        private void member(String object, JsonParser json, boolean isWrapped) throws IOException {
            JsonStreamContext place = json.getParsingContext();
            LogFieldNames.Field field = field(place);
            hasTime |= isEvent(place) && field(place.getCurrentName()) == LogFieldNames.Field.TIME;
            String name = LogFieldNames.plain(place.getCurrentName());
            signs.add(place.getNestingDepth() == 1 ? LoggerSigns.of(name) : 0, false);
            JsonToken value = json.nextToken();
            hasLevel |= field == LogFieldNames.Field.SEVERITY;
            hasService |= field == LogFieldNames.Field.SERVICE && value == JsonToken.VALUE_STRING;
            if (field == LogFieldNames.Field.TIME && value == JsonToken.START_OBJECT) {
                timeInParts(object, json);
            } else if (field == LogFieldNames.Field.TIME) {
                time(object, json, LoggerSigns.neededBy(name, json.getText()));
            } else if (field == LogFieldNames.Field.BODY && !isWrapped && json.getText().startsWith("{\"")) {
                Scan inner = new Scan(json.getText(), true);
                if (inner.isValid && inner.hasLevel) {
                    hasTime |= inner.hasTime;
                    note(inner.copied > 0 ? new ImportTimeWarning(ImportTimeWarning.Kind.ZONE_NOT_APPLIED, "")
                            : inner.doubt);
                }
            }
        }

        private void time(String object, JsonParser json, long neededSign) throws IOException {
            String written = json.getText();
            LinePrefixParser.Head time = LineTimeFinder.ofValue(written, zone);
            note(time.doubt());
            // A time with an unknown zone remains an attribute.
            if (time.nanos() != LogTimeParser.NONE && time.doubt().kind() != ImportTimeWarning.Kind.UNKNOWN_ZONE) {
                hasTime |= neededSign == 0;
                neededSigns |= neededSign;
                long nanos = hours.resolve(time);
                if ((!zone.equals(ZoneOffset.UTC) || nanos != time.nanos()) && nanos != LogTimeParser.ofText(written)) {
                    replace(object, (int) json.currentTokenLocation().getCharOffset(), json, nanos);
                }
            }
        }

        private void timeInParts(String object, JsonParser json) throws IOException {
            int from = (int) json.currentTokenLocation().getCharOffset();
            String written = object.substring(from, (int) json.skipChildren().currentLocation().getCharOffset());
            long nanos = ofParts(written, zone);
            if (nanos != LogTimeParser.NONE) {
                hasTime = true;
                if (!zone.equals(ZoneOffset.UTC) && nanos != ofParts(written, ZoneOffset.UTC)) {
                    // The time names no zone, so it may be in the hour that repeats.
                    ImportTimeWarning local = new ImportTimeWarning(ImportTimeWarning.Kind.CLOCK_CHANGE, zone.getId());
                    replace(object, from, json, hours.resolve(new LinePrefixParser.Head(nanos, "", local)));
                }
            }
        }

        /// Writes a time in place of the value that the parser has just read.
        private void replace(String object, int from, JsonParser json, long nanos) {
            out.append(object, copied, from).append('"').append(Instant.EPOCH.plusNanos(nanos)).append('"');
            copied = (int) json.currentLocation().getCharOffset();
        }

        private void note(ImportTimeWarning another) {
            doubt = doubt.equals(ImportTimeWarning.NONE) ? another : doubt;
        }
    }

    private static long ofParts(String object, ZoneId zone) {
        JsonTokenizer json = JsonTokenizer.ofLogLines();
        json.open(object.getBytes(ISO_8859_1), 0, object.length());
        LogTimeParser times = new LogTimeParser(json, new JsonToAnyValue(json));
        times.zone(zone);
        try {
            return times.read(new ByteSink(ByteSink.MAX_BYTES));
        } catch (MalformedRequestException _) {
            return LogTimeParser.NONE;
        }
    }

    /// The field of a member of the line, or of an object in the line.
    private static LogFieldNames.@Nullable Field field(JsonStreamContext place) {
        String key = place.getCurrentName();
        if (place.getNestingDepth() != 2) {
            return place.getNestingDepth() == 1 ? field(key) : null;
        }
        String owner = place.getParent().getCurrentName();
        String path = owner + '.' + key;
        return field(path.equals("resource.service.name") || LogFieldNames.plain(owner).equals(LogFieldNames.MERGED)
                ? key
                : path);
    }

    private static LogFieldNames.@Nullable Field field(String path) {
        LogFieldNames.Name name = LogFieldNames.find(LogFieldNames.plain(path));
        return name == null ? null : name.field();
    }

    /// Whether the place is an element of an array with the name of those in [CloudLogEnvelopeReader].
    private static boolean isEvent(JsonStreamContext place) {
        return place.getNestingDepth() == 3 && place.getParent().inArray()
                && !LogFieldNames.marksOfEvents(LogFieldNames.plain(place.getParent().getParent().getCurrentName()))
                        .isEmpty();
    }
}
