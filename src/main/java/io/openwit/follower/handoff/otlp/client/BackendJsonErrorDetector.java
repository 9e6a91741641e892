package io.openwit.follower.handoff.otlp.client;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.Locale;
import java.util.regex.Pattern;

/// Recognises the usual ways in which a JSON answer reports an error although its status is one of success.
///
/// Design note: in doubt a member is an error. That mistake raises an alarm that quotes the answer, whereas the
/// opposite mistake loses rows silently.
final class BackendJsonErrorDetector {
    /// Members such as `errors`, `error_message`, `hasErrors` and `failed`, which must be empty.
    private static final Pattern ERROR_NAME =
            Pattern.compile(
                    "(has|is|num|total)?(err|fail|fault).*|.*(error|failed|failure|exception|reject|dropped).*");

    private static final Pattern SUCCESS_NAME =
            Pattern.compile("(is)?(ok|success|succeeded|acknowledged)|.*accepted");
    private static final Pattern CODE_NAME = Pattern.compile("(status|response|result)?code|(http)?status");
    private static final Pattern TEXT_NAME =
            Pattern.compile("status|state|result|message|msg|detail|text|reason|title");

    private static final Pattern EMPTY_VALUE = Pattern.compile("|null|false|0|none|ok|success");

    /// 0 is the OK of `google.rpc.Status`.
    private static final Pattern GOOD_CODE = Pattern.compile("|null|0|2\\d\\d|ok|success|accepted|created");

    private static final Pattern NUMBER = Pattern.compile("-?\\d+");

    /// A status or a message of the answer itself must be empty or a number, or have a word of success.
    private static final Pattern SUCCESS_WORD = Pattern.compile("^(|null|true|\\d+)$|\\b(ok|done|success\\w*|succeeded"
            + "|accepted|created|received|stored|ingested|processed|(en)?queued|pending|waiting)\\b");

    /// A word of failure, unless it is counted as in "no errors", "0 rejected" or "failed: 0".
    private static final Pattern FAILURE_WORD = Pattern.compile("(?<!\\b(no|0|without) )"
            + "(error|fail|fatal|reject|refus|denied|forbidden|blocked|drop|discard|invalid|missing|exceed|expired"
            + "|unauth|unavailable|unsupported|unsuccessful|unable|cannot|too.?(many|large)"
            + "|\\bbad|\\bnot(?![ei])|\\bno (?!err|fail)|false)"
            + "(?![a-z]{0,8}[:= ]{1,3}0\\b)");

    private BackendJsonErrorDetector() {}

    /// Whether a member reports an error, at any depth. If it does not, the parser stands at the end of its value.
    ///
    /// @param name as [#enterMember] returns it
    /// @param json stands at the beginning of the member's value
    static boolean areIn(String name, JsonParser json) throws IOException {
        boolean isOwnText = json.currentToken().isScalarValue() && TEXT_NAME.matcher(name).matches();
        return (isOwnText && !SUCCESS_WORD.matcher(valueOf(json)).find()) || areIn(name, json, false);
    }

    /// Moves from a member's name to its value, and returns the name in lower case without separators.
    static String enterMember(JsonParser json) throws IOException {
        String name = json.currentName().replaceAll("[_-]", "").toLowerCase(Locale.ROOT);
        json.nextToken();
        return name;
    }

    /// The parser limits the depth of this recursion.
    private static boolean areIn(String name, JsonParser json, boolean isInsideError) throws IOException {
        boolean mustBeEmpty = isInsideError || ERROR_NAME.matcher(name).matches();
        if (json.currentToken().isScalarValue()) {
            String value = valueOf(json);
            return mustBeEmpty ? !EMPTY_VALUE.matcher(value).matches() : isFailure(name, value);
        }
        while (!json.nextToken().isStructEnd()) {
            if (areIn(json.hasToken(JsonToken.FIELD_NAME) ? enterMember(json) : name, json, mustBeEmpty)) {
                return true;
            }
        }
        return false;
    }

    private static String valueOf(JsonParser json) throws IOException {
        return json.getText().strip().toLowerCase(Locale.ROOT);
    }

    private static boolean isFailure(String name, String value) {
        if (name.equals("type")) {
            return value.contains("error") || value.contains("exception");
        }
        if (SUCCESS_NAME.matcher(name).matches()) {
            return value.equals("false") || value.equals("0");
        }
        boolean isText = TEXT_NAME.matcher(name).matches();
        // A status may be a code or a word such as "queued".
        if (CODE_NAME.matcher(name).matches() && (!isText || NUMBER.matcher(value).matches())) {
            return !GOOD_CODE.matcher(value).matches();
        }
        return isText && FAILURE_WORD.matcher(value).find();
    }
}
