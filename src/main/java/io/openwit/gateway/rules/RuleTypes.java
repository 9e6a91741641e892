package io.openwit.gateway.rules;

import io.openwit.base.keys.ValueType;
import io.openwit.wire.otlp.rules.TenantSchema;
import java.util.List;

/// The types of the keys with the rules for rows.
final class RuleTypes {
    /// A key of attributes, or the beginning of keys with a `*` behind it.
    static final ValueType<String> ATTRIBUTE_KEY =
            ValueType.ofText("a key, or the beginning of keys with one * at its end, such as internal.*", text -> {
                if (text.isEmpty() || text.indexOf('*') != text.lastIndexOf('*')
                        || text.indexOf('*') >= 0 && !text.endsWith("*")) {
                    throw new IllegalArgumentException();
                }
                return text;
            }, text -> text);

    /// The new name of a key.
    static final ValueType<String> NEW_KEY = ValueType.ofText("the new name of the key", text -> {
        if (text.isEmpty()) {
            throw new IllegalArgumentException();
        }
        return text;
    }, text -> text);

    static final ValueType<List<TenantSchema>> SCHEMAS = new ValueType<>(
            "a list of {tenant, signal, attributes, unknown}", SchemaReader::read, SchemaReader::show, false);

    private RuleTypes() {}
}
