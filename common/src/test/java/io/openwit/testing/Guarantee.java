package io.openwit.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/// Marks a main test of a guarantee in `docs/guarantees.md`. `TidyTest` fails if a bold sentence, a list item or a
/// table row in the section "Guarantees" has no such test.
@Target(ElementType.METHOD)
public @interface Guarantee {
    /// Some words of the guarantee, exactly as the page has them.
    String value();
}
