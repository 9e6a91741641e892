package io.openwit.guards;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Keeps the search of `redact` away from the readers of log lines, so that a reader cannot leak by forgetting it.
/// The reasons are in docs/internals/decisions.md#the-readers-of-lines-get-placeholders.
class LineReadersTest {
    private static final String LINES = "io.openwit.loglines.";

    /// The two classes that give a line to the readers, and take its row from them.
    private static final List<String> GATES = List.of("LogLineRowWriter", "LogBodyFieldParser");

    /// These put placeholders into a line, and take them out of its row.
    private static final List<String> BEHIND_THE_GATES = List.of("LineSecretHider", "JsonLineParts", "PatternGroups",
            "LogfmtPairs", "LinePlaceholders", "PlaceholderResolver");

    private static List<CompiledClass> classes;

    @BeforeAll
    static void readClasses() throws IOException {
        classes = CompiledClass.all();
    }

    @Test
    void noReaderKnowsTheSearch() {
        Set<String> users = namesOf(type -> type.name().startsWith(LINES) && type.types().stream().anyMatch(
                used -> used
                        .matches("io\\.openwit\\.rules\\.(redact\\..*|Redactor|LineSearcher|MarkedText.*)")));

        users.removeAll(GATES);
        users.removeAll(BEHIND_THE_GATES);
        assertThat(users).as("A reader gets placeholders, and asks LogMemberRules about keys")
                .containsExactly("LogMemberRules");
    }

    @Test
    void onlyTheGatesUnwrapALineAndTakeItsRow() {
        assertThat(callersOf("JsonLogLineReader#(write|resource)")).as("Append the line through LogLineRowWriter")
                .containsExactlyInAnyOrderElementsOf(GATES);
        assertThat(callersOf("JsonLogLineReader#unwrap")).as("LoggerLineFinder unwraps lines that have passed a gate")
                .containsExactlyInAnyOrder(GATES.getFirst(), GATES.getLast(), "LoggerLineFinder");
    }

    @Test
    void onlyTheResolverCanCopyAHiddenValue() {
        assertThat(callersOf("LinePlaceholders#find")).containsExactlyInAnyOrder("LinePlaceholders",
                "PlaceholderResolver");
        assertThat(callersOf("LinePlaceholders#asSent")).as("These derive a time or a verdict, and keep no text")
                .containsExactlyInAnyOrder("LogTimeParser", "LogLineFieldCollector");
    }

    private static Set<String> callersOf(String method) {
        return namesOf(type -> type.members().stream().anyMatch(member -> member.matches(LINES + method + "\\(.*")));
    }

    /// A nested class counts as its outer class.
    private static Set<String> namesOf(Predicate<CompiledClass> test) {
        return classes.stream().filter(test).map(type -> type.name().replaceAll(".*\\.|\\$.*", "")).collect(toSet());
    }
}
