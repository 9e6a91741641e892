package io.openwit.wire.loglines;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.encoding.JsonTokenizer;
import io.openwit.wire.encoding.MalformedRequestException;
import io.openwit.wire.loglines.LogFieldNames.Field;
import io.openwit.wire.otlp.shaping.LogfmtLine;
import io.openwit.wire.otlp.shaping.SecretGroups;
import io.openwit.wire.redact.SensitiveKind;
import io.openwit.wire.rules.AttributeDropAndHashRules;
import io.openwit.wire.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.wire.rules.DeclaredAttributeSchema.Unknown;
import io.openwit.wire.rules.MarkedLine;
import io.openwit.wire.rules.RedactionRules;
import io.openwit.wire.rules.Redactor;
import io.openwit.wire.rules.RowRules;
import io.openwit.wire.rules.Sha256TextHasher;
import io.openwit.wire.transcode.LabelFieldWriter;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Finds the members of a log line that must stay attributes. The operator's rules go by keys, and a value loses its
/// key when a column takes it. Not thread-safe.
public final class SecretLogMemberFinder {
    private final JsonTokenizer json;
    private RowRules rules = RowRules.NONE;
    private AttributeDropAndHashRules secrets = new AttributeDropAndHashRules(rules);
    private boolean isSuspended;

    /// The attributes that a schema with `unknown: drop` keeps; null without such a schema.
    private @Nullable Set<String> allowed;

    /// Only tries out `redact`; no row gets its replacements. Null until a wrapped line needs it.
    private @Nullable Redactor trial;

    /// @param json the text with the line
    public SecretLogMemberFinder(JsonTokenizer json) {
        this.json = json;
    }

    public void rules(RowRules next) {
        allowed = next.schema().filter(schema -> schema.unknown() == Unknown.DROP)
                .map(schema -> schema.attributes().keySet()).orElse(null);
        if (!next.normalisation().equals(rules.normalisation())) {
            secrets = new AttributeDropAndHashRules(next);
        }
        rules = next;
    }

    /// Whether the rules let a field take any member.
    boolean allowsAll() {
        return secrets.isEmpty() && allowed == null;
    }

    /// Sets whether the rules are ignored. A line that is read without them must not be written.
    void suspend(boolean suspended) {
        isSuspended = suspended;
    }

    /// The secret values of a line of logfmt; null if the rules have no key to look for.
    @Nullable
    SecretGroups in(LogfmtLine line, byte[] text) {
        return secrets.hasKeysToFind() ? new SecretGroups(line, text, secrets) : null;
    }

    /// The verdict on a key, which is a [Slice] of `from`.
    ///
    /// @param owner the verdict on the object that has the key; null for the line itself
    Verdict of(@Nullable Verdict owner, byte[] from, long key) {
        if (secrets.isEmpty() || isSuspended) {
            return AttributeDropAndHashRules.KEPT;
        }
        String name = LabelFieldWriter.string(from, key);
        return owner == null ? secrets.of(name) : secrets.ofMember(owner, name);
    }

    /// Whether `redact` hides values because they stand under this key.
    boolean namesSecret(byte[] from, long key) {
        return !isSuspended && rules.normalisation().redaction().find().contains(SensitiveKind.SECRET)
                && secrets.of(LabelFieldWriter.string(from, key)).hint().namesSecret();
    }

    /// Whether the schema drops the attribute with this key.
    boolean isUndeclared(byte[] from, long key) {
        return allowed != null && !allowed.contains(LabelFieldWriter.string(from, key));
    }

    /// Whether the schema rejects a row that has an attribute with this key.
    boolean rejects(byte[] from, long key) {
        return rules.schema().isPresent() && rules.schema().get().unknown() == Unknown.REJECT
                && !rules.schema().get().attributes().containsKey(LabelFieldWriter.string(from, key));
    }

    /// Whether the rules could lose a field or a row, or miss a secret, if the members of a body became attributes.
    ///
    /// @param mayBeParsed whether the body is a text that `parse` has yet to read
    boolean needWholeBody(byte[] object, boolean mayBeParsed) {
        json.open(object, 0, object.length);
        Verdict body = secrets.of("body");
        return rules.schema().isPresent() || rules.rejectConflicts()
                || (mayBeParsed && !rules.normalisation().shaping().parse().isEmpty())
                || (!body.paths().isEmpty() && needKey(body, 0, object.length));
    }

    /// Whether `redact` finds a match in a text that it would miss in the single members.
    ///
    /// @param object the text as valid JSON
    boolean needContext(byte[] text, byte[] object) throws MalformedRequestException {
        RedactionRules redaction = rules.normalisation().redaction();
        if (!redaction.isOn()) {
            return false;
        }
        trial = trial == null ? new Redactor(new Sha256TextHasher()) : trial;
        trial.rules(new RedactionRules(redaction.find(), redaction.patterns(), false, redaction.except()));
        if (text != object && !redaction.patterns().isEmpty()
                && MarkedLine.of(trial, secrets, text, Slice.of(0, text.length)) != null) {
            return true; // the pattern may name the quotes or the prefix of the text
        }
        if (MarkedLine.of(trial, secrets, object, Slice.of(0, object.length)) instanceof MarkedLine marked) {
            MarkedJsonCopier.copy(marked);
        }
        return trial.hasHits();
    }

    /// Whether a field may take the value from `from` to `end`.
    boolean mayTake(Field field, Verdict verdict, int from, int end) {
        // The service becomes an attribute of the resource, where the rules find it under its usual key.
        return !needKey(verdict, from, end) || (field == Field.SERVICE && verdict.equals(secrets.of("service.name")));
    }

    /// Whether the rules would miss a secret in the value from `from` to `end` if it lost its key.
    boolean needKey(Verdict verdict, int from, int end) {
        return verdict.isSecret() || (!verdict.paths().isEmpty() && secrets.isFoundByPath(verdict, json, from, end));
    }
}
