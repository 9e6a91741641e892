package io.openwit.admin.console.rejects;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.admin.api.DeadLetterContent;
import io.openwit.admin.console.DisplayedTelemetryRow;
import io.openwit.config.check.GatewayConfigFactory;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.gateway.DryRun;
import io.openwit.gateway.RedactedRejectedInput;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Unavailable;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.json.OtlpJsonWriter;
import io.openwit.rules.RowContentLimits;
import io.openwit.rules.RowRules;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Shows a dead letter as it was sent, except for the values that the node's rules drop or hash.
///
/// A dry run without rules turns the dead letter into rows. Input that gives no rows, or not all of them, is shown as
/// text.
final class DeadLetterPreviewer {
    private static final int MAX_TEXT_BYTES = 8 << 10;

    /// Larger rows have no text, because the writer of JSON cannot stop in the middle.
    private static final int MAX_JSON_BYTES = 16 << 20;

    private DeadLetterPreviewer() {}

    /// @param totalRows of which `rows` are the first
    record Page(
            String reason, boolean canTry, List<DisplayedTelemetryRow.Fields> rows, @Nullable String text,
            long totalRows) {}

    static Page of(DeadLetterContent deadLetter, boolean canTry, Config config, DryRun dryRun) throws IOException {
        RedactedRejectedInput input = visible(deadLetter, config);
        byte[] value = input.value();
        if (input.signal().isEmpty() || value.length == 0) {
            return new Page(deadLetter.reason(), canTry, List.of(), beginning(value, value.length), 0);
        }
        Signal signal = input.signal().get();
        if (value.length > DryRun.MAX_BYTES) {
            return new Page(deadLetter.reason(), canTry, List.of(), json(signal, value), 0);
        }
        Caller caller = new Caller(tenantOf(deadLetter), "console", Set.of(signal));
        DryRunRowCollector rows = new DryRunRowCollector(deadLetter);
        Outcome outcome = dryRun.withoutRules()
                .run(caller, signal, RequestEncoding.PROTOBUF, value, value.length, rows, DryRun.Result::outcome);
        if (outcome instanceof Unavailable) {
            // OpenWit fails on this request again.
            return new Page(deadLetter.reason(), canTry, List.of(), json(signal, value), 0);
        }
        boolean hasAllRows = outcome instanceof Accepted accepted && accepted.rows() > 0 && accepted.rejected() == 0;
        long total = Math.max(deadLetter.batchRows(), outcome instanceof Accepted accepted ? accepted.rows() : 0);
        return new Page(
                deadLetter.reason(), canTry, rows.after(outcome), hasAllRows ? null : json(signal, value), total);
    }

    static TenantId tenantOf(DeadLetterContent deadLetter) {
        return Objects.requireNonNullElse(deadLetter.tenant(), TenantId.DEFAULT);
    }

    private static RedactedRejectedInput visible(DeadLetterContent deadLetter, Config config) {
        // Normalisation is the same for all tenants and signals.
        RowRules rules = RowRulesReader.book(config).of(TenantId.DEFAULT, Signal.LOGS);
        RowContentLimits limits = GatewayConfigFactory.of(config).reader();
        return deadLetter.signal()
                .map(signal -> RedactedRejectedInput.ofRows(signal, deadLetter.value(), deadLetter.hasHashes(), rules,
                        limits))
                .orElseGet(() -> RedactedRejectedInput.ofAnything(deadLetter.value(), deadLetter.hasHashes(), rules,
                        limits));
    }

    private static @Nullable String json(Signal signal, byte[] request) {
        ByteSink json = new ByteSink(MAX_JSON_BYTES);
        try {
            byte[] padded = Arrays.copyOf(request, request.length + ByteSink.SLACK_BYTES);
            new OtlpJsonWriter().toJson(signal, padded, 0, request.length, json);
            return beginning(json.array(), json.length());
        } catch (MalformedRequestException e) {
            return "The rows cannot be shown: " + e.getMessage();
        }
    }

    /// The beginning of input; null if it is empty. Binary input is only described, because it may have secrets in
    /// a format that the rules cannot search.
    private static @Nullable String beginning(byte[] input, int length) {
        if (length == 0) {
            return null;
        }
        String text = new String(input, 0, Math.min(length, MAX_TEXT_BYTES), UTF_8);
        if (text.chars().anyMatch(DeadLetterPreviewer::isBinary)) {
            return length + " bytes that are not text. The command `openwit deadletter show` prints them in base64.";
        }
        return length > MAX_TEXT_BYTES ? text + "…" : text;
    }

    /// Logs have line breaks, tabs and the escapes of colour codes, but no other control characters.
    private static boolean isBinary(int character) {
        return character < ' ' && "\n\r\t\u001b".indexOf(character) < 0;
    }
}
