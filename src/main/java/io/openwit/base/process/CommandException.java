package io.openwit.base.process;

import org.jspecify.annotations.Nullable;

/// Ends a command that could not do its work. The message is one line: what, where, and what to do.
public final class CommandException extends Exception {
    private final int exitCode;

    private CommandException(int exitCode, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.exitCode = exitCode;
    }

    /// A disk, the network or another process failed.
    public static CommandException failed(String message) {
        return new CommandException(ExitCode.FAILED, message, null);
    }

    public static CommandException failed(String message, Throwable cause) {
        return new CommandException(ExitCode.FAILED, message, cause);
    }

    /// The command line or the configuration has to be changed.
    public static CommandException usage(String message) {
        return new CommandException(ExitCode.USAGE, message, null);
    }

    public static CommandException usage(String message, Throwable cause) {
        return new CommandException(ExitCode.USAGE, message, cause);
    }

    /// The WAL's disk failed.
    public static CommandException poisoned(String message, Throwable cause) {
        return new CommandException(ExitCode.POISONED, message, cause);
    }

    public int exitCode() {
        return exitCode;
    }
}
