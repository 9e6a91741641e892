package io.openwit.base.reload;

import java.util.List;

/// A file that cannot be used because of its mistakes.
public final class MistakenFileException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient List<String> mistakes;

    /// @param mistakes one line each, at least one: `FILE:LINE: what is wrong, and what would be right`
    public MistakenFileException(List<String> mistakes) {
        super(mistakes.size() == 1
                ? mistakes.getFirst()
                : mistakes.getFirst() + " (and " + (mistakes.size() - 1) + " more: openwit config check lists them)");
        this.mistakes = List.copyOf(mistakes);
    }

    public MistakenFileException(String mistake) {
        this(List.of(mistake));
    }

    public List<String> mistakes() {
        return mistakes;
    }
}
