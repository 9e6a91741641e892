package io.openwit.handoff.select;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.openwit.columnar.read.DecodedBatchRows;
import io.openwit.columnar.read.DecodedColumn;
import io.openwit.columnar.read.DecodedColumn.Kind;
import io.openwit.model.Signal;
import io.openwit.otlp.decode.EntityReferences;
import io.openwit.rules.AttributeDropAndHashRules;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.AttributeNormalisation.KeyCase;
import io.openwit.rules.RowRules;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/// `select.omit`: removes attributes from logs and spans, and from their resources, scopes, events and links. It lets
/// all rows through. Metric points keep their attributes, which identify their series. Thread-safe.
///
/// An entry also removes the repetitions of a key, and a resource's entity references lose the key as they do with the
/// rule `drop`.
public final class OmittedAttributes implements RowCondition {
    public static final OmittedAttributes NONE = new OmittedAttributes(List.of());

    private static final byte[] NO_NULLS = {};

    private final List<String> keys;

    /// Guarded by itself.
    private final AttributeDropAndHashRules rules;

    /// @param keys as in `normalisation.drop`
    public OmittedAttributes(List<String> keys) {
        this.keys = List.copyOf(keys);
        rules = new AttributeDropAndHashRules(new RowRules(
                Optional.empty(), false, new AttributeNormalisation(keys, List.of(), Map.of(), KeyCase.KEEP)));
    }

    public List<String> keys() {
        return keys;
    }

    /// Whether the attribute with this stored key is removed.
    public boolean matches(String key) {
        synchronized (rules) {
            return rules.of(key).isDropped();
        }
    }

    @Override
    public String key() {
        return "omit";
    }

    @Override
    public boolean appliesTo(Signal signal) {
        return signal != Signal.METRICS && !keys.isEmpty();
    }

    @Override
    public IntPredicate isMetIn(DecodedBatchRows rows) {
        return _ -> true;
    }

    /// @param rows they stay unchanged, and the result is valid as long as they are
    public DecodedBatchRows removeFrom(DecodedBatchRows rows) {
        if (!appliesTo(rows.signal())) {
            return rows;
        }
        DecodedBatchRows left = rows;
        for (String map : List.of("attributes", "resource", "scope")) {
            Attributes kept = kept(new Attributes(rows.column(map), rows.column(map + "_types")));
            left = left.with(kept.map).with(kept.types);
        }
        if (rows.signal() == Signal.TRACES) {
            left = left.with(keptInElements(rows.column("events"))).with(keptInElements(rows.column("links")));
        }
        left = left.with(keptInEntities(rows.column("resource_entity_refs")));
        // The writer of OTLP would restore the attribute from this column.
        return matches("service.name") ? left.with(nulls(rows.column("service_name"))) : left;
    }

    /// A map, and the column with a type letter for each of its entries.
    private record Attributes(DecodedColumn map, DecodedColumn types) {}

    private Attributes kept(Attributes all) {
        DecodedColumn map = all.map;
        DecodedColumn dictionary = requireNonNull(map.keys().dictionary());
        BitSet omitted = new BitSet();
        IntStream.range(0, dictionary.count()).filter(index -> matches(dictionary.text(index))).forEach(omitted::set);
        if (omitted.isEmpty()) {
            return all;
        }
        TextColumnCopy names = new TextColumnCopy(map.keys());
        TextColumnCopy values = new TextColumnCopy(map.mapValues());
        TextColumnCopy types = new TextColumnCopy(all.types);
        int[] offsets = new int[map.count() + 1];
        StringBuilder letters = new StringBuilder();
        for (int row = 0; row < map.count(); row++) {
            String typed = all.types.text(row);
            letters.setLength(0);
            for (int at = map.first(row), place = 0; at < map.end(row); at++, place++) {
                if (!omitted.get(map.keys().dictionaryIndex(at))) {
                    names.copy(at);
                    values.copy(at);
                    letters.append(place < typed.length() ? typed.charAt(place) : 's');
                }
            }
            // A row has no letters if all its values are strings.
            if (letters.chars().allMatch(letter -> letter == 's')) {
                types.addNull();
            } else {
                types.add(letters.toString().getBytes(UTF_8));
            }
            offsets[row + 1] = names.count();
        }
        DecodedColumn entries = DecodedColumn.nested(map.elements().name(), Kind.STRUCT, names.count(), NO_NULLS,
                DecodedColumn.NO_OFFSETS, List.of(names.column(), values.column()));
        return new Attributes(withMembers(map, offsets, List.of(entries)), types.column());
    }

    /// @param lists of events or links
    private DecodedColumn keptInElements(DecodedColumn lists) {
        DecodedColumn each = lists.elements();
        Attributes kept = kept(new Attributes(each.member("attributes"), each.member("types")));
        List<DecodedColumn> members = each.members().stream().map(member -> switch (member.name()) {
            case "attributes" -> kept.map;
            case "types" -> kept.types;
            default -> member;
        }).toList();
        return withMembers(lists, lists.offsets(), List.of(withMembers(each, each.offsets(), members)));
    }

    private DecodedColumn keptInEntities(DecodedColumn references) {
        if (references.dictionarySize() == 0) {
            return references;
        }
        Map<Integer, Optional<byte[]>> known = new HashMap<>();
        TextColumnCopy kept = new TextColumnCopy(references);
        for (int row = 0; row < references.count(); row++) {
            int at = row;
            Optional<byte[]> json = references.isNull(at)
                    ? Optional.empty()
                    : known.computeIfAbsent(references.dictionaryIndex(at), _ -> keptIn(references.text(at)));
            json.ifPresentOrElse(kept::add, kept::addNull);
        }
        return kept.column();
    }

    private Optional<byte[]> keptIn(String references) {
        return EntityReferences.withKeys(references, key -> matches(key) ? Optional.empty() : Optional.of(key))
                .map(json -> json.getBytes(UTF_8));
    }

    private static DecodedColumn withMembers(DecodedColumn column, int[] offsets, List<DecodedColumn> members) {
        return DecodedColumn.nested(column.name(), column.kind(), column.count(), column.validity(), offsets, members);
    }

    private static DecodedColumn nulls(DecodedColumn texts) {
        return DecodedColumn.indices(texts.name(), texts.count(), new byte[texts.count() / Byte.SIZE + 1],
                texts.values(), requireNonNull(texts.dictionary()));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof OmittedAttributes that && keys.equals(that.keys);
    }

    @Override
    public int hashCode() {
        return keys.hashCode();
    }

    @Override
    public String toString() {
        return "omit: " + keys;
    }
}
