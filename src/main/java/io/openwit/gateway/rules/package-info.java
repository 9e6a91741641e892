/// Finds the operator's rules for the rows of a tenant. The package `wire.rules` says what they mean.
///
/// 1. [RowRuleSupplier] supplies the rules of a request, from the current [RowRuleSet].
/// 2. [StableAttributeNames] renames attributes to their stable successors.
/// 3. [SeenAttributeTypes] counts the attributes that each tenant has sent.
@NullMarked
package io.openwit.gateway.rules;

import org.jspecify.annotations.NullMarked;
