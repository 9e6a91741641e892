/// Finds personal data and secrets in texts, in linear time.
///
/// [Finder] passes once over a [Text], and at each [Clue] asks [Addresses], [AccountNumbers], [SecretForms] or
/// [NamedSecrets] to mark a value. A [UserPattern] marks its matches too. [JsonShape] tells which bytes must stay for
/// JSON to remain valid.
@NullMarked
package io.openwit.wire.otlp.find;

import org.jspecify.annotations.NullMarked;
