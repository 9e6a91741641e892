package io.openwit.config.rules;

import io.openwit.base.keys.ValueType;
import io.openwit.base.keys.YamlForm;
import io.openwit.base.keys.YamlValue;
import io.openwit.base.keys.YamlValue.Empty;
import io.openwit.base.keys.YamlValue.Field;
import io.openwit.base.keys.YamlValue.Fields;
import io.openwit.base.keys.YamlValue.Text;
import io.openwit.base.model.TenantId;
import io.openwit.gateway.limits.Quota;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Reads the section `quotas` of a tokens file: `{tenant: {bytes_per_second, rows_per_second, burst_seconds,
/// connections}}`. A quota that is missing is unlimited.
final class QuotasParser {
    private static final List<String> FIELDS =
            List.of("bytes_per_second", "rows_per_second", "burst_seconds", "connections");

    private QuotasParser() {}

    /// @param form collects the mistakes; if there is one, the result has no meaning
    static Map<TenantId, Quota> parse(YamlForm form, YamlValue section) {
        if (section instanceof Empty) {
            return Map.of();
        }
        if (!(section instanceof Fields(Map<String, Field> tenants, _))) {
            form.wrong(section.line(), "quotas must be a section with one tenant per line");
            return Map.of();
        }
        Map<TenantId, Quota> quotas = new HashMap<>();
        tenants.forEach((tenant, field) -> {
            Quota quota = quota(form, form.fields(field.value(), "a quota", FIELDS));
            try {
                quotas.put(new TenantId(tenant), quota);
            } catch (IllegalArgumentException e) {
                form.wrong(field.line(), e.getMessage());
            }
        });
        return quotas;
    }

    private static Quota quota(YamlForm form, Map<String, Field> fields) {
        return new Quota(
                amount(form, fields, "bytes_per_second", "50MiB"),
                amount(form, fields, "rows_per_second", "500000"),
                burstSeconds(form, fields.get("burst_seconds")),
                amount(form, fields, "connections", "100"));
    }

    private static long amount(YamlForm form, Map<String, Field> fields, String name, String example) {
        Field field = fields.get(name);
        if (field == null) {
            return Quota.UNLIMITED;
        }
        try {
            long amount = ValueType.bytes(text(field));
            if (amount > 0) {
                return amount;
            }
        } catch (IllegalArgumentException e) {
            // The message below says what is right.
        }
        form.wrong(field.line(), name + " must be a number of 1 or more, such as " + example);
        return Quota.UNLIMITED;
    }

    private static double burstSeconds(YamlForm form, @Nullable Field field) {
        if (field == null) {
            return Quota.DEFAULT_BURST_SECONDS;
        }
        try {
            double seconds = Double.parseDouble(text(field));
            if (seconds > 0 && seconds <= Quota.MAX_BURST_SECONDS) {
                return seconds;
            }
        } catch (NumberFormatException e) {
            // The message below says what is right.
        }
        form.wrong(
                field.line(),
                "burst_seconds must be more than 0 and at most " + (int) Quota.MAX_BURST_SECONDS + ", such as 2");
        return Quota.DEFAULT_BURST_SECONDS;
    }

    private static String text(Field field) {
        return field.value() instanceof Text(String text, _) ? text.strip() : "";
    }
}
