package io.openwit.base.postgres.address;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Takes the settings of Postgres out of `options` and `currentSchema`, so that each transaction can set them itself.
/// The driver would send them at the login, where PgBouncer refuses or drops them.
final class ServerSettings {
    /// Other names stay in `options`. Some can be set only at the login, and proxies route by names of their own.
    private static final Set<String> FOR_TRANSACTIONS = Set.of(
            "search_path", "role", "statement_timeout", "lock_timeout", "idle_in_transaction_session_timeout",
            "synchronous_commit", "work_mem", "jit", "timezone", "default_tablespace");

    /// One switch with its argument. A backslash escapes a blank.
    private static final Pattern SWITCH = Pattern.compile("(?:-c\\s+)?(?:[^\\s\\\\]|\\\\.?)++");

    private static final Pattern SETTING = Pattern.compile("(?:-c\\s*|--)([\\w-]+)=(.*)");

    private ServerSettings() {}

    /// Removes the settings from the driver's properties, and returns them by name.
    static Map<String, String> takeFrom(Properties properties) {
        Map<String, String> settings = new LinkedHashMap<>();
        List<String> rest = new ArrayList<>();
        Matcher each = SWITCH.matcher(properties.getProperty("options", ""));
        while (each.find()) {
            Matcher setting = SETTING.matcher(each.group());
            String name = setting.matches() ? setting.group(1).replace('-', '_').toLowerCase(Locale.ROOT) : "";
            if (FOR_TRANSACTIONS.contains(name)) {
                settings.put(name, setting.group(2).replaceAll("\\\\(.)", "$1"));
            } else {
                rest.add(each.group());
            }
        }
        properties.remove("options");
        if (!rest.isEmpty()) {
            properties.setProperty("options", String.join(" ", rest));
        }
        if (properties.remove("currentSchema") instanceof String schema) {
            settings.put("search_path", schema);
        }
        return settings;
    }
}
