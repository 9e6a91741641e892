package io.openwit.rules;

import io.openwit.encoding.JsonTokenizer;
import io.openwit.rules.redact.FieldNameRedactionHint;
import io.openwit.rules.redact.SensitiveKind;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which values `normalisation.drop` and `normalisation.hash` keep out of storage. Not thread-safe.
///
/// A key is matched under each of its names: as it was sent, without the number of a repeated key, renamed, and in the
/// configured letter case. A key inside a value is also matched with the keys around it in front, joined by dots.
/// With `nested`, the letter case does not count. It always counts for `redact.except`, which leaves values in clear.
///
/// Even without `nested`, the rules apply to the top-level fields of JSON inside the text of a log line, such as
/// Docker's `log`.
public final class AttributeDropAndHashRules {
    /// The verdict on a key that no rule names. It also stands for the row, which is around the attributes.
    public static final Verdict KEPT = new Verdict(false, false, List.of());

    /// Begins the attribute for a header of a message. With `nested`, the header's own name matches too.
    public static final String HEADER_PREFIX = "messaging.header.";

    /// Most keys that are remembered. If there are more, all are forgotten.
    private static final int MAX_KNOWN = 1024;

    /// Longer keys are evaluated each time.
    private static final int MAX_KNOWN_LENGTH = 256;

    private final AttributeNormalisation normalisation;
    private final Patterns dropped;
    private final Patterns hashed;
    private final boolean isEmpty;

    /// The listed paths without their first keys.
    private final Patterns inPaths;

    private final Patterns excepted;
    private final boolean redacts;
    private final boolean searchesJson;
    private final boolean reachesIntoValues;
    private final Set<String> renamedToSecrets;
    private final Map<String, Verdict> known = new HashMap<>();

    /// What happens to the value of a key.
    ///
    /// @param paths the beginnings of listed paths that lead into the value; each ends with a dot
    /// @param hint for the [Redactor]
    public record Verdict(boolean isDropped, boolean isHashed, List<String> paths, FieldNameRedactionHint hint) {
        public Verdict(boolean isDropped, boolean isHashed, List<String> paths) {
            this(isDropped, isHashed, paths, FieldNameRedactionHint.NONE);
        }

        public boolean isSecret() {
            return isDropped || isHashed;
        }

        /// This verdict with the stronger of two hints.
        public Verdict or(FieldNameRedactionHint other) {
            return hint.or(other) == hint ? this : new Verdict(isDropped, isHashed, paths, other);
        }
    }

    /// Keys, and the beginnings of keys that were written with a `*` at their end.
    private record Patterns(Set<String> keys, List<String> beginnings) {
        /// @param compared gives the form in which callers pass their keys
        static Patterns of(List<String> written, AttributeNormalisation normalisation, UnaryOperator<String> compared) {
            Set<String> keys = written.stream()
                    .flatMap(pattern -> Stream.of(pattern, normalisation.keys().apply(pattern)))
                    .map(compared)
                    .collect(Collectors.toUnmodifiableSet());
            List<String> beginnings = keys.stream()
                    .filter(pattern -> pattern.endsWith("*"))
                    .map(pattern -> pattern.substring(0, pattern.length() - 1))
                    .toList();
            return new Patterns(keys, beginnings);
        }

        boolean match(String key) {
            return keys.contains(key) || beginnings.stream().anyMatch(key::startsWith);
        }

        boolean beginWith(String path) {
            return keys.stream().anyMatch(key -> key.startsWith(path));
        }
    }

    public AttributeDropAndHashRules(RowRules rules) {
        normalisation = rules.normalisation();
        dropped = Patterns.of(normalisation.drop(), normalisation, normalisation::comparedName);
        hashed = Patterns.of(normalisation.hash(), normalisation, normalisation::comparedName);
        inPaths = Patterns.of(Stream.concat(normalisation.drop().stream(), normalisation.hash().stream())
                .flatMap(path -> IntStream.range(0, path.length()).filter(at -> path.charAt(at) == '.')
                        .mapToObj(dot -> path.substring(dot + 1)))
                .toList(), normalisation, normalisation::comparedName);
        isEmpty = !normalisation.hasSecrets();
        excepted = Patterns.of(normalisation.redaction().except(), normalisation, UnaryOperator.identity());
        redacts = normalisation.redaction().isOn();
        searchesJson = !isEmpty && (normalisation.nested() || rules.areForLines());
        reachesIntoValues = searchesJson || redacts;
        boolean findsSecrets = normalisation.redaction().find().contains(SensitiveKind.SECRET);
        renamedToSecrets = normalisation.rename().keySet().stream()
                .filter(key -> findsSecrets && of(key).hint.namesSecret()
                        && of(key).hint != FieldNameRedactionHint.of(key))
                .collect(Collectors.toUnmodifiableSet());
    }

    /// Whether no value is dropped or hashed.
    public boolean isEmpty() {
        return isEmpty;
    }

    /// Whether the rules apply to keys at any depth. Otherwise they apply to attributes, and to the outermost members
    /// of JSON that a log line has as a text.
    boolean isNested() {
        return normalisation.nested();
    }

    /// Whether anything inside of a value can be a secret.
    public boolean reachesIntoValues() {
        return reachesIntoValues;
    }

    /// Whether keys are looked for in the JSON of texts.
    public boolean searchesJson() {
        return searchesJson;
    }

    /// The verdict on the key of an attribute.
    public Verdict of(String key) {
        if (isEmpty && !redacts) {
            return KEPT;
        }
        if (key.length() > MAX_KNOWN_LENGTH) {
            return evaluate(KEPT, key);
        }
        Verdict verdict = known.get(key);
        if (verdict == null) {
            if (known.size() == MAX_KNOWN) {
                known.clear();
            }
            verdict = evaluate(KEPT, key);
            known.put(key, verdict);
        }
        return verdict;
    }

    /// The first key of a path whose value is dropped or hashed.
    ///
    /// @param path the key of an attribute, or an empty key for the body, and then the keys inside its value
    public Optional<String> hidden(List<String> path) {
        boolean isOfBody = path.getFirst().isEmpty();
        Verdict verdict = of(isOfBody ? "body" : path.getFirst());
        if (verdict.isSecret() && !isOfBody) {
            return Optional.of(path.getFirst());
        }
        for (String key : path.subList(1, path.size())) {
            verdict = ofMember(verdict, key);
            if (verdict.isSecret()) {
                return Optional.of(key);
            }
        }
        return Optional.empty();
    }

    /// The verdict on a key inside a nested value.
    public Verdict ofMember(Verdict owner, String key) {
        Verdict verdict = !isNested() ? KEPT : atAnyDepth(owner, key);
        if (!redacts) {
            return verdict;
        }
        // Only attributes are excepted, each with all that is in it.
        return new Verdict(verdict.isDropped, verdict.isHashed, verdict.paths, owner.hint.ofMember(key));
    }

    /// Whether `redact` looks for secrets, and only the new name of a key tells that it has one. The [Redactor] misses
    /// such a key in a text.
    public boolean isRenamedToSecret(String key) {
        return renamedToSecrets.contains(key);
    }

    /// Whether any key is dropped, hashed or renamed to the name of a secret.
    public boolean hasKeysToFind() {
        return !isEmpty || !renamedToSecrets.isEmpty();
    }

    /// As [#ofMember], but the key itself counts whatever `nested` says.
    Verdict atAnyDepth(Verdict owner, String key) {
        return owner.paths().isEmpty() ? of(key) : evaluate(owner, key);
    }

    /// The owner for the search inside the value of an attribute.
    ///
    /// @return null if the value is not searched. A hash is that of the whole value as it was sent
    public @Nullable Verdict inside(String key) {
        if (!reachesIntoValues) {
            return null;
        }
        Verdict verdict = of(key);
        return verdict.isSecret() ? null : verdict;
    }

    /// The owner for the search inside the body of a log record; null if the body is not searched.
    public @Nullable Verdict insideBody() {
        return reachesIntoValues ? of("body") : null;
    }

    /// The positions of the bytes that are dropped or hashed in a body of text.
    public BitSet findInBody(byte[] text) {
        return searchesJson && JsonMemberRedactor.mayHaveKeys(text, 0, text.length)
                ? JsonMemberRedactor.findSecrets(this, of("body"), text)
                : new BitSet();
    }

    /// Whether a listed path may lead through a key, or end with it.
    public boolean mayBeInPath(String key) {
        return isNested() && namesOf(key).stream().map(normalisation::comparedName)
                .anyMatch(name -> inPaths.match(name) || inPaths.beginWith(name + '.'));
    }

    /// Whether a value in JSON has a secret that only a path through its key names.
    ///
    /// @param owner the verdict on the value's key
    public boolean isFoundByPath(Verdict owner, JsonTokenizer json, int from, int end) {
        return JsonMemberRedactor.countSecrets(this, owner, json.bytes(), from, end)
                != JsonMemberRedactor.countSecrets(this, KEPT, json.bytes(), from, end);
    }

    private Verdict evaluate(Verdict owner, String key) {
        List<String> spellings = namesOf(key);
        List<String> names = new ArrayList<>();
        for (String spelling : spellings) {
            String name = normalisation.comparedName(spelling);
            names.add(name);
            owner.paths().forEach(path -> names.add(path + name));
            if (isNested() && name.startsWith(HEADER_PREFIX)) {
                names.add(name.substring(HEADER_PREFIX.length()));
            }
        }
        List<String> paths = names.stream()
                .map(name -> name + '.')
                .filter(path -> isNested() && (dropped.beginWith(path) || hashed.beginWith(path)))
                .distinct()
                .toList();
        return new Verdict(
                names.stream().anyMatch(dropped::match), names.stream().anyMatch(hashed::match), paths,
                redacts ? hintOf(spellings) : FieldNameRedactionHint.NONE);
    }

    private FieldNameRedactionHint hintOf(List<String> names) {
        return names.stream().anyMatch(excepted::match) ? FieldNameRedactionHint.EXCEPTED
                : names.stream().map(FieldNameRedactionHint::of).reduce(FieldNameRedactionHint.NONE,
                        FieldNameRedactionHint::or);
    }

    private List<String> namesOf(String key) {
        return Stream.of(key, withoutNumber(key))
                .flatMap(name -> Stream.of(name, normalisation.rename().getOrDefault(name, name)))
                .flatMap(name -> Stream.of(name, normalisation.keys().apply(name)))
                .distinct()
                .toList();
    }

    /// Takes `#2` from the end of a key. Rows that OpenWit has stored before can have such keys.
    private static String withoutNumber(String key) {
        int sign = key.lastIndexOf('#');
        boolean isNumbered = sign > 0
                && sign < key.length() - 1
                && key.chars().skip(sign + 1L).allMatch(c -> c >= '0' && c <= '9');
        return isNumbered ? key.substring(0, sign) : key;
    }
}
