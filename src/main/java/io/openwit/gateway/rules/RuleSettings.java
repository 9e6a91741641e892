package io.openwit.gateway.rules;

import static io.openwit.base.keys.ValueType.BOOLEAN;
import static io.openwit.base.keys.ValueType.DURATION_TEXT;
import static io.openwit.base.keys.ValueType.MIB;
import static io.openwit.base.keys.ValueType.choice;
import static io.openwit.base.keys.ValueType.integer;
import static io.openwit.base.keys.ValueType.list;
import static io.openwit.base.keys.ValueType.size;

import io.openwit.base.keys.ConfigKey;
import io.openwit.base.keys.KeySection;
import io.openwit.base.keys.Settings;
import io.openwit.base.keys.ValueType;
import io.openwit.wire.otlp.rules.Normalisation.KeyCase;
import io.openwit.wire.otlp.rules.ReaderLimits;
import io.openwit.wire.otlp.rules.TenantSchema;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The keys for the validation and normalisation of rows.
public final class RuleSettings {
    public static final KeySection SECTION = new KeySection();

    private static final ValueType<String> ATTRIBUTE_KEY = ValueType.ofText(
            "a key, or the beginning of keys with one * at its end, such as internal.*", text -> text, text -> text)
            .where(text -> !text.isEmpty() && text.matches("[^*]*\\*?"));
    private static final ValueType<String> NEW_KEY =
            ValueType.ofText("the new name of the key", text -> text, text -> text).where(text -> !text.isEmpty());

    public static final ConfigKey<Integer> MAX_ATTRIBUTES = SECTION.key(
            "validation.max_attributes", integer(1, 65_536), 1024,
            "attributes that a log record, span, event, link or scope may have; resources and metric points may have"
                    + " more, because their attributes identify them");
    public static final ConfigKey<Long> MAX_VALUE_BYTES = SECTION.key(
            "validation.max_value_bytes", size(16, 64 * MIB), MIB,
            "largest value of an attribute, body of a log record, or name, unit or description of a metric");
    public static final ConfigKey<OnExcess> ON_EXCESS = SECTION.key(
            "validation.on_excess", choice(OnExcess.class), OnExcess.TRUNCATE,
            "truncate: what exceeds validation.max_attributes or validation.max_value_bytes is cut off and counted;"
                    + " reject: the row is rejected");
    public static final ConfigKey<Duration> MAX_PAST = SECTION.key(
            "validation.time.max_past", DURATION_TEXT, Duration.ofDays(3650),
            "a time further than this before the arrival of its row is cleared and counted; the row is rejected if it"
                    + " has no other time; this is meant for absurd times, so keep it far above"
                    + " storage_node.retention.days");
    public static final ConfigKey<Duration> MAX_FUTURE = SECTION.key(
            "validation.time.max_future", DURATION_TEXT, Duration.ofDays(7),
            "a time further than this after the arrival of its row is cleared and counted; the row is rejected if it"
                    + " has no other time");

    public static final ConfigKey<List<TenantSchema>> SCHEMAS = SECTION.key(
            "validation.schemas", SchemaReader.TYPE, List.of(),
            "attributes that rows must have, such as [{tenant: acme, signal: logs, attributes: {http.status_code:"
                    + " int}, unknown: keep}]; the first entry that matches a row applies, and \"*\" matches all"
                    + " tenants; read again when the file changes");
    public static final ConfigKey<OnConflict> TYPE_CONFLICTS = SECTION.key(
            "validation.type_conflicts", choice(OnConflict.class), OnConflict.COUNT,
            "for rows without a schema whose attribute has another type than before: count keeps and counts the row,"
                    + " reject rejects it; read again when the file changes");

    public static final ConfigKey<List<String>> DROP = SECTION.key(
            "normalisation.drop", list(ATTRIBUTE_KEY), List.of(),
            "keys of attributes that are not stored, such as [password, \"internal.*\"]; read again when the file changes");
    public static final ConfigKey<List<String>> HASH = SECTION.key(
            "normalisation.hash", list(ATTRIBUTE_KEY), List.of(),
            "keys of attributes whose value becomes its SHA-256, such as [user.email]; read again when the file changes");
    public static final ConfigKey<Boolean> NESTED = SECTION.key(
            "normalisation.nested", BOOLEAN, false,
            "whether drop and hash also reach into nested values, into a body that is a map, and into texts with"
                    + " JSON; read again when the file changes");
    public static final ConfigKey<String> RENAME = SECTION.key(
            "normalisation.rename.<key>", NEW_KEY, "",
            "new names of keys, such as {http.status_code: http.response.status_code}; read again when the file changes");
    public static final ConfigKey<Boolean> SEMANTIC_CONVENTIONS = SECTION.key(
            "normalisation.semantic_conventions", BOOLEAN, false,
            "whether old names of OpenTelemetry's semantic conventions, such as http.method, become the stable ones;"
                    + " read again when the file changes");
    public static final ConfigKey<KeyCase> KEYS = SECTION.key(
            "normalisation.keys", choice(KeyCase.class), KeyCase.KEEP,
            "letter case of stored keys: keep, lowercase or snake_case; read again when the file changes");

    /// `validation.on_excess`.
    public enum OnExcess {
        TRUNCATE,
        REJECT
    }

    /// `validation.type_conflicts`.
    public enum OnConflict {
        COUNT,
        REJECT
    }

    private RuleSettings() {}

    /// The limits for one row.
    public static ReaderLimits limits(Settings keys) {
        return new ReaderLimits(
                keys.get(MAX_ATTRIBUTES),
                Math.toIntExact(keys.get(MAX_VALUE_BYTES)),
                keys.get(ON_EXCESS) == OnExcess.TRUNCATE,
                TimeUnit.NANOSECONDS.convert(keys.get(MAX_PAST)),
                TimeUnit.NANOSECONDS.convert(keys.get(MAX_FUTURE)),
                ReaderLimits.MAX_ROW_BYTES,
                ReaderLimits.DEPTH);
    }
}
