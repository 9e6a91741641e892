package io.openwit.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/// Marks a test of numbered cases in `docs/reference/sources.md#bad-input`. `TidyTest` fails if a case has no such
/// test, or if one of the cases 1 to 49 has no test at a source that it can reach.
@Target(ElementType.METHOD)
public @interface BadInputCase {
    /// The numbers of the cases, such as `7` or `A2`.
    String[] value();
}
