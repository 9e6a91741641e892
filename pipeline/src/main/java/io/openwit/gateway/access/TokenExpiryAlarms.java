package io.openwit.gateway.access;

import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// Raises `token-ending` and `token-expired` for the tokens of one file that clients use. An entry without clients
/// raises nothing. Thread-safe.
///
/// An expired read-only token raises `token-ending` instead of `token-expired`, because no rows are lost. The answer to
/// a client does not tell an expired token from an unknown one.
final class TokenExpiryAlarms {
    private static final Duration NOTICE = Duration.ofDays(14);

    /// A token counts as in use for this long after a client has presented it.
    private static final Duration IN_USE = Duration.ofHours(1);

    /// An expired token counts as refused for this long after a client has presented it.
    private static final Duration REFUSED = Duration.ofMinutes(5);

    /// Each alarm names at most this many tokens, those that expire first.
    private static final int MAX_NAMED = 20;

    private final Path file;
    private final Alarms alarms;

    /// Only has tokens of the file that expire within [#NOTICE], or have expired.
    private final Map<Token, Instant> lastUses = new ConcurrentHashMap<>();

    /// The tokens that each alarm names. Guarded by `this`.
    private List<Token> ending = List.of();

    private List<Token> refused = List.of();

    TokenExpiryAlarms(Path file, Alarms alarms) {
        this.file = file;
        this.alarms = alarms;
    }

    void onUse(Token token, Instant now) {
        if (token.expiredAt(now.plus(NOTICE))) {
            lastUses.put(token, now);
        }
    }

    /// Call this about once a second.
    ///
    /// @param current the content of the file
    synchronized void update(TokensAndQuotas current, Instant now) {
        lastUses.entrySet().removeIf(use -> !current.has(use.getKey())
                || use.getValue().plus(use.getKey().expiredAt(use.getValue()) ? REFUSED : IN_USE).isBefore(now));
        ending = show(Alarm.TOKEN_ENDING, ending, use -> !losesRows(use), now);
        refused = show(Alarm.TOKEN_EXPIRED, refused, TokenExpiryAlarms::losesRows, now);
    }

    private static boolean losesRows(Map.Entry<Token, Instant> lastUse) {
        return lastUse.getKey().expiredAt(lastUse.getValue()) && !lastUse.getKey().isReadOnly();
    }

    /// @param before the tokens that the alarm has named so far
    /// @return the tokens that it names now
    private List<Token> show(Alarm alarm, List<Token> before, Predicate<Map.Entry<Token, Instant>> applies,
            Instant now) {
        List<Token> named = lastUses.entrySet().stream().filter(applies).map(Map.Entry::getKey)
                .sorted(Token.BY_EXPIRY).limit(MAX_NAMED).toList();
        before.stream().filter(token -> !named.contains(token)).forEach(token -> alarms.resolve(alarm, subject(token)));
        for (Token token : named) {
            alarms.raise(alarm, subject(token), file + ": a token in use "
                    + (token.expiredAt(now) ? "has expired at " : "expires at ") + token.expires()
                    + "; its id is " + token.id().replace('\n', ' ') + " (tenant " + token.tenant().value() + ")");
        }
        return named;
    }

    private String subject(Token token) {
        return file + ": " + token.id();
    }
}
