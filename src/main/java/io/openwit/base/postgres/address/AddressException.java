package io.openwit.base.postgres.address;

/// The connection string, or a file that belongs to it, has a mistake. The message begins with the key of the
/// configuration, and never contains the password.
public final class AddressException extends Exception {
    AddressException(String message) {
        super(message);
    }

    /// @param why quotes no part of the string, because any part may belong to the password
    static AddressException malformed(String why) {
        return new AddressException(PostgresAddress.KEY + " is malformed: " + why
                + "; write postgresql://user:password@host:port/database, and percent-encode the password or put it"
                + " into " + PostgresAddress.PASSWORD_KEY);
    }

    /// @param why continues the name of the option
    static AddressException ofOption(String name, String why) {
        return new AddressException(PostgresAddress.KEY + ": the option " + name + " " + why);
    }
}
