package io.openwit.admin.console.flow;

import io.openwit.base.telemetry.Balance;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/// Builds the objects of an answer, in the order of their fields.
final class JsonFields {
    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    static JsonFields object() {
        return new JsonFields();
    }

    /// @param value null if it is unknown; a double is rounded to three decimals
    JsonFields put(String name, @Nullable Object value) {
        fields.put(name, value instanceof Double number ? (Object) rounded(number) : value);
        return this;
    }

    JsonFields put(String name, OptionalDouble value) {
        return put(name, value.isPresent() ? (Object) value.getAsDouble() : null);
    }

    /// The five figures that only grow.
    JsonFields putAll(Balance balance) {
        return put("received", balance.received())
                .put("accepted", balance.accepted())
                .put("duplicate", balance.duplicate())
                .put("rejected", balance.rejected())
                .put("refused", balance.refused());
    }

    Map<String, @Nullable Object> map() {
        return fields;
    }

    static double rounded(double number) {
        return Math.rint(number * 1000) / 1000;
    }
}
