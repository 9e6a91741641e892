package io.openwit.process;

import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.logging.ConsoleHandler;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The log of this process on standard error, one line per record: `2026-11-24T14:00:00.123Z INFO wal.Wal segment
/// closed: …`.
public final class ProcessLog {
    /// Keeps a reference, because the log manager forgets unreferenced loggers together with their levels.
    private static final Logger OURS = Logger.getLogger("io.openwit");

    /// Loggers that are switched off. Kafka's client writes several lines a second while a broker is away, and OpenWit
    /// reports that once a minute itself. The driver of Postgres logs a connection string that it cannot read, with the
    /// password in it.
    private static final List<Logger> SILENT = List.of(
            Logger.getLogger("org.postgresql.Driver"),
            Logger.getLogger("org.postgresql.util.PGPropertyUtil"),
            Logger.getLogger("org.apache.kafka.clients.NetworkClient"),
            Logger.getLogger("org.apache.kafka.clients.NetworkClient$DefaultMetadataUpdater"));

    /// Warns of every member that answers late. OpenWit reports which members are lost itself.
    private static final Logger CLUSTER = Logger.getLogger("io.scalecube");

    /// Logs the failures of single gRPC streams, each with its stack trace.
    private static final Logger GRPC_STREAMS = Logger.getLogger("io.grpc.netty.NettyServerHandler");

    private ProcessLog() {}

    /// Starts to write records.
    ///
    /// @param level lowest level of OpenWit's own records; of libraries, only warnings and errors are written
    public static void begin(Level level) {
        Logger root = Logger.getLogger("");
        for (Handler handler : root.getHandlers()) {
            root.removeHandler(handler);
        }
        Handler handler = new ConsoleHandler();
        handler.setFormatter(new Line());
        handler.setLevel(level);
        root.addHandler(handler);
        root.setLevel(Level.WARNING);
        OURS.setLevel(level);
        silenceLibraries();
    }

    /// Keeps out what libraries log although it needs no action.
    static void silenceLibraries() {
        CLUSTER.setLevel(Level.SEVERE);
        SILENT.forEach(logger -> logger.setLevel(Level.OFF));
        GRPC_STREAMS.setFilter(record -> !isLateAnswer(record.getThrown()));
    }

    /// Whether a client has gone before its answer was written. gRPC logs this for each of its open requests.
    private static boolean isLateAnswer(@Nullable Throwable failure) {
        return failure instanceof Http2Exception.StreamException stream
                && stream.error() == Http2Error.STREAM_CLOSED
                && String.valueOf(stream.getMessage()).startsWith("Stream closed before write");
    }

    /// Keeps its handlers to the end. The JDK's own manager removes them as soon as the process is asked to end, and
    /// would lose every line about the orderly stop.
    public static final class Manager extends LogManager {
        @Override
        public void reset() {
            // The JDK calls this when the process begins to end, but the stop still has to write to the log.
        }
    }

    /// Formats one record as one line, followed by the stack trace if there is one.
    static final class Line extends Formatter {
        private static final DateTimeFormatter TIME =
                DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

        @Override
        public String format(LogRecord record) {
            StringBuilder line = new StringBuilder(160);
            TIME.formatTo(Instant.ofEpochMilli(record.getMillis()), line);
            line.append(' ').append(record.getLevel().getName()).append(' ');
            line.append(shortName(String.valueOf(record.getLoggerName()))).append(' ');
            line.append(message(record).replaceAll("[\\r\\n]+", " ")).append('\n');
            Throwable thrown = record.getThrown();
            if (thrown != null) {
                StringWriter trace = new StringWriter();
                thrown.printStackTrace(new PrintWriter(trace, true));
                line.append(trace);
            }
            return line.toString();
        }

        /// Inserts numbers as they are. The JDK's own formatter would put commas into `bytes=4096`.
        private static String message(LogRecord record) {
            String message = String.valueOf(record.getMessage());
            Object[] parameters = record.getParameters();
            if (parameters != null) {
                for (int i = 0; i < parameters.length; i++) {
                    message = message.replace("{" + i + "}", String.valueOf(parameters[i]));
                }
            }
            return message;
        }

        /// The name without OpenWit's base package. Names of other packages are cut to their last two parts.
        private static String shortName(String name) {
            if (name.startsWith("io.openwit.")) {
                return name.substring("io.openwit.".length());
            }
            int last = name.lastIndexOf('.');
            return name.substring(name.lastIndexOf('.', last - 1) + 1);
        }
    }
}
