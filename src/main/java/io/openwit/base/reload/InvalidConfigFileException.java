package io.openwit.base.reload;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// A file that cannot be used because of its mistakes.
public class InvalidConfigFileException extends Exception {
    private final List<String> mistakes;

    /// @param mistakes one line each, at least one: `FILE:LINE: what is wrong, and what would be right`
    public InvalidConfigFileException(List<String> mistakes) {
        super(mistakes.size() == 1
                ? mistakes.getFirst()
                : mistakes.getFirst() + " (and " + (mistakes.size() - 1) + " more: openwit config check lists them)");
        this.mistakes = List.copyOf(mistakes);
    }

    public InvalidConfigFileException(String mistake) {
        this(List.of(mistake));
    }

    /// Makes something of files.
    public interface Attempt<T> {
        T run() throws InvalidConfigFileException;
    }

    /// Passes the mistakes on instead of throwing them, so that a check can find further ones.
    ///
    /// @return empty if there is a mistake
    public static <T> Optional<T> collect(Attempt<T> attempt, Consumer<String> mistakes) {
        try {
            return Optional.of(attempt.run());
        } catch (InvalidConfigFileException e) {
            e.mistakes.forEach(mistakes);
            return Optional.empty();
        }
    }

    public List<String> mistakes() {
        return mistakes;
    }
}
