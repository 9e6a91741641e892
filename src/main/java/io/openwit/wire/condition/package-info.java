/// Conditions on rows and values made from them, written as in `openwit query`. Read
/// [io.openwit.wire.condition.Condition] and [io.openwit.wire.condition.ValueExpression] first.
@NullMarked
package io.openwit.wire.condition;

import org.jspecify.annotations.NullMarked;
