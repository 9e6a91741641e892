package io.openwit.base.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.util.logging.Logger;

/// Logs each line of UTF-8 as a warning. It takes what libraries print on standard error. Thread-safe.
final class LoggingOutputStream extends OutputStream {
    /// A longer line is logged in parts.
    private static final int MAX_LINE_BYTES = 16 << 10;

    private final Logger logger;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();

    LoggingOutputStream(Logger logger) {
        this.logger = logger;
    }

    @Override
    public synchronized void write(int next) {
        if (next != '\n') {
            line.write(next);
        }
        if (next == '\n' || line.size() == MAX_LINE_BYTES) {
            String text = line.toString(UTF_8);
            line.reset();
            if (!text.isBlank()) {
                logger.warning(text);
            }
        }
    }
}
