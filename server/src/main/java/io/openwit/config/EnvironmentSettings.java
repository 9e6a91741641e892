package io.openwit.config;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The variables of the environment that set keys: `OPENWIT_ADMIN__PORT` sets `admin.port`.
///
/// A value is written as for `--set`, and its final line break is dropped. A name with a hyphen can be set only in the
/// file.
public final class EnvironmentSettings {
    /// Names the configuration file. It sets no key, because it lacks the two underscores.
    public static final String FILE_VARIABLE = "OPENWIT_CONFIG";

    private static final String PREFIX = "OPENWIT_";
    private static final String DOT = "__";

    /// Kubernetes sets these variables for each Service, and turns the hyphens of its name into underscores. So a
    /// Service named `openwit-a--b` causes variables that look like settings.
    ///
    /// Source: Kubernetes, `pkg/kubelet/envvars/envvars.go`.
    private static final Pattern OF_SERVICE =
            Pattern.compile(".*_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_\\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)");

    /// The value of a Service's variable `NAME_PORT`.
    private static final Pattern SERVICE_URL = Pattern.compile("(tcp|udp|sctp)://.*");

    private EnvironmentSettings() {}

    /// The variables of `environment` that are meant to set a key, whether or not that key exists.
    public static SortedMap<String, String> in(Map<String, String> environment) {
        SortedMap<String, String> settings = new TreeMap<>();
        environment.forEach((variable, value) -> {
            if (variable.startsWith(PREFIX) && variable.contains(DOT) && !isOfService(variable, value)) {
                settings.put(variable, value);
            }
        });
        return settings;
    }

    private static boolean isOfService(String variable, String value) {
        if (variable.endsWith("_PORT") && SERVICE_URL.matcher(value).matches()) {
            return true;
        }
        return OF_SERVICE.matcher(variable).matches()
                && ConfigKeys.all().stream().noneMatch(key -> key.matches(keyOf(variable)));
    }

    /// The name of the key that a variable sets. A part in mixed case stays as it is, because it may be the name of an
    /// attribute.
    static String keyOf(String variable) {
        return Arrays.stream(variable.substring(PREFIX.length()).split(DOT))
                .map(part -> part.equals(part.toUpperCase(Locale.ROOT)) ? part.toLowerCase(Locale.ROOT) : part)
                .collect(Collectors.joining("."));
    }

    /// The variable that sets a key. For a key without a dot, such as `outputs`, the two underscores come last.
    public static String variableOf(String key) {
        return PREFIX + key.toUpperCase(Locale.ROOT).replace(".", DOT) + (key.contains(".") ? "" : DOT);
    }
}
