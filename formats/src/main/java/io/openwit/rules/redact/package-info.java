/// Finds personal data and secrets in texts, in linear time.
///
/// [SensitiveValueFinder] passes once over a [SearchedText], and at each [SensitiveValueClue] asks one of these classes
/// to mark a value:
///
/// | class | recognises |
/// |---|---|
/// | [MailAddressFinder], [IpAddressFinder] | `ann@example.com`, `192.0.2.7` |
/// | [CardAndIbanFinder] | card numbers and IBANs |
/// | [SecretFormatFinder] | JWTs, API keys, private keys, `Bearer x` |
/// | [UrlSecretFinder] | passwords in URLs, the paths of webhooks, the tokens of bots |
/// | [SqlSecretFinder] | `PASSWORD 'x'`, `IDENTIFIED BY 'x'` |
/// | [NamedSecretFinder] | `password=x`, `('api-key', 'x')` |
/// | [OptionSecretFinder] | `--token x` |
/// | [CommandSecretFinder] | `curl -u ann:x`, `mysql -px` |
/// | [CookieFinder] | `Cookie: a=x; b=y` |
/// | [AuthorizationFinder] | `Authorization: OAuth x` |
///
/// For a named secret, [SecretNameClassifier] and [SecretNameAsValueDetector] turn the name into a
/// [FieldNameRedactionHint], which says how the value must look. [SecretValueMarker] and [NestedSecretFinder] find
/// where the value ends.
///
/// A text with [RsyslogEscapes] is searched twice: as it is written, and with the characters that they stand for.
///
/// A [CustomRedactionPattern] marks its matches too. [JsonSyntaxMap] tells which bytes must stay for JSON to remain
/// valid.
///
/// The time is linear because a finder reads a bounded number of bytes before it rejects a candidate, and the search
/// continues after a value that it accepts. [CommandSecretFinder] passes twice more over a text that has an option.
///
/// In the 32,000 sample lines of Loghub (Zhu et al., 2023), 5 of 9,434 hits are false; the hits are model-labelled.
@NullMarked
package io.openwit.rules.redact;

import org.jspecify.annotations.NullMarked;
