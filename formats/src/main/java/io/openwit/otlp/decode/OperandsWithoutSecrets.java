package io.openwit.otlp.decode;

import io.openwit.columnar.ScalarType;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpTags.KeyValueTag;
import io.openwit.encoding.OtlpTags.LogTag;
import io.openwit.otlp.shaping.SetRuleValues;
import io.openwit.rules.AttributeDropAndHashRules;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.rules.Redactor;
import io.openwit.rules.condition.Operand;
import io.openwit.rules.condition.OperandReader;
import io.openwit.rules.condition.OperandValue;
import io.openwit.rules.redact.FieldNameRedactionHint;
import io.openwit.rules.redact.SearchedText;
import io.openwit.rules.redact.SecretNameAsValueDetector;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Reads the operands of computed values as they will be stored, without the secrets inside them. A function could
/// otherwise bring a secret into a form that the rules do not find. The configuration allows no operand that is dropped
/// or hashed as a whole.
record OperandsWithoutSecrets(UndecodedOperands asSent, RequestReaderState row) implements SetRuleValues.Row {
    @Override
    public OperandReader of(Operand.Entry entry) {
        return inList(asSent.of(entry), entry.key(), asSent.listOf(entry.map()));
    }

    @Override
    public OperandReader of(Operand.Column column) {
        OperandReader plain = asSent.of(column);
        if (Operand.Column.OF_EXCEPTION.contains(column.name())) {
            return inList(plain, column.attribute().orElseThrow(), asSent.listOfException());
        }
        return column.type() != ScalarType.TEXT ? plain : into -> {
            if (!row.rules.secrets().reachesIntoValues()) {
                plain.read(into);
            } else if (column.name().equals("body")) {
                read(row.sent.content(row.sent.message, LogTag.BODY), ownerOf(column), into);
            } else {
                plain.read(into);
                hide(column, into);
            }
        };
    }

    private OperandReader inList(OperandReader plain, String key, UndecodedOperands.AttributeList list) {
        UndecodedRow.Key wanted = new UndecodedRow.Key(key);
        SearchedText name = SearchedText.of(key);
        boolean isValueOfPair =
                SecretNameAsValueDetector.isValueKey(name) || SecretNameAsValueDetector.isArgumentsKey(name);
        return into -> {
            Verdict owner = row.rules.secrets().inside(key);
            long entry = owner == null ? 0 : row.sent.entry(list.fields().get(), list.tag().getAsInt(), wanted);
            if (owner != null && entry != 0) {
                Verdict verdict = isValueOfPair ? withNames(owner, name, list) : owner;
                read(row.sent.content(entry, KeyValueTag.VALUE), verdict, into);
            } else {
                plain.read(into);
                hide(owner, into);
            }
        };
    }

    /// In `name=DB_PASSWORD, value=x`, another attribute tells that the value is a secret.
    private Verdict withNames(Verdict owner, SearchedText key, UndecodedOperands.AttributeList list)
            throws MalformedRequestException {
        Verdict verdict = owner;
        int tag = list.tag().getAsInt();
        long fields = list.fields().get();
        for (long entry = row.protobuf.first(tag, fields); entry != 0; entry = row.protobuf.after(entry, tag, fields)) {
            row.values.openEntry(entry, 1);
            FieldNameRedactionHint hint = row.secretMasker.hintOfOpenEntry();
            verdict = SecretNameAsValueDetector.appliesTo(key, hint) ? verdict.or(hint) : verdict;
        }
        return verdict;
    }

    private void read(long value, @Nullable Verdict owner, OperandValue into) throws MalformedRequestException {
        byte letter = row.sent.letterOf(value);
        row.redactor.count(false);
        if (AnyValueReader.isNested(letter)) {
            Bytes texts = into.emptyScratch();
            long json = row.values.rendered(letter, row.values.content, texts, owner);
            into.setText(texts.array(), json);
        } else if (row.secretMasker.masked(letter, row.values.content, owner) instanceof Bytes mask) {
            into.setSentText(mask.array(), Slice.of(0, mask.size()));
        } else {
            row.sent.setValue(value, into);
            hide(owner, into);
        }
        row.redactor.count(true);
    }

    @Override
    public void hide(Operand operand, OperandValue text) {
        hide(ownerOf(operand), text);
    }

    private @Nullable Verdict ownerOf(Operand operand) {
        AttributeDropAndHashRules secrets = row.rules.secrets();
        return switch (operand) {
            case Operand.Entry(_, String key) -> secrets.inside(key);
            case Operand.Column(String name, _) when name.equals("body") -> secrets.insideBody();
            case Operand.Column(String name, _) when name.equals("service_name") -> secrets.inside("service.name");
            case Operand.Column(String name, _) when secrets.reachesIntoValues() -> AttributeDropAndHashRules.KEPT
                    .or(name.equals("scope_version") ? FieldNameRedactionHint.TECHNICAL : FieldNameRedactionHint.NONE);
            case Operand.Column _,Operand.Call _,Operand.Literal _ -> null;
        };
    }

    private void hide(@Nullable Verdict owner, OperandValue text) {
        if (owner == null || text.isNull()) {
            return;
        }
        int needed = Slice.end(text.text()) + Bytes.SLACK;
        byte[] bytes = text.bytes().length < needed ? Arrays.copyOf(text.bytes(), needed) : text.bytes();
        row.redactor.count(false);
        Bytes hidden = row.redacted(bytes, text.text(), owner, Redactor.MAX_TEXT_BYTES);
        row.redactor.count(true);
        if (hidden != null) {
            text.setSentText(hidden.array(), Slice.of(0, hidden.size()));
        }
    }
}
