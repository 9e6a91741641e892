package io.openwit.base.model;

/// The tenant that owns rows: 1 to 64 letters, digits, `_` and `-`. Such a name is safe in a path, a label and a query.
public record TenantId(String value) implements Comparable<TenantId> {
    private static final int MAX_CHARS = 64;

    /// The tenant of rows that arrive without authentication and without the header `X-OpenWit-Tenant`.
    public static final TenantId DEFAULT = new TenantId("default");

    /// @throws IllegalArgumentException the value has another form; the message does not contain the value
    public TenantId {
        if (!hasForm(value)) {
            throw new IllegalArgumentException("a tenant name has 1 to 64 characters of A-Z a-z 0-9 _ -");
        }
    }

    /// Whether the text is a valid name. It uses no regular expression, because it runs for each batch header.
    public static boolean hasForm(String value) {
        int length = value.length();
        if (length == 0 || length > MAX_CHARS) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            char c = value.charAt(i);
            boolean known =
                    c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c >= 'A' && c <= 'Z' || c == '-' || c == '_';
            if (!known) {
                return false;
            }
        }
        return true;
    }

    /// Design note: a record's own `equals` and `hashCode` go through method handles, which are slow with cold caches.
    /// So the keys that each request looks up spell them out.
    @Override
    public boolean equals(Object other) {
        return other instanceof TenantId tenant && value.equals(tenant.value);
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }

    @Override
    public int compareTo(TenantId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
