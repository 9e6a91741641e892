package io.openwit.wire.rules;

import java.util.List;
import java.util.Map;

/// The attributes that a tenant has declared for the rows of one signal.
///
/// @param attributes by key
/// @param unknown what happens to attributes that are not declared
public record DeclaredAttributeSchema(Map<String, Declared> attributes, Unknown unknown) {
    public DeclaredAttributeSchema {
        attributes = Map.copyOf(attributes);
    }

    /// One declared attribute.
    ///
    /// @param required whether a row without it is rejected
    /// @param values the only values that are allowed, as text; empty if all are
    public record Declared(Type type, boolean required, List<String> values) {
        public Declared {
            values = List.copyOf(values);
        }
    }

    public enum Type {
        STRING,
        INT,
        DOUBLE,
        BOOL
    }

    public enum Unknown {
        KEEP,
        DROP,
        REJECT
    }
}
