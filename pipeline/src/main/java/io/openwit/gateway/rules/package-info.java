/// Finds the operator's schemas and rules for the rows of a tenant. The package `rules` says what they mean.
///
/// 1. [RowRuleSupplier] supplies the rules of a request, from the [RowRuleSet] that [RowRulesReader] has made.
/// 2. [StableAttributeNames] renames attributes to their stable successors.
/// 3. [SeenAttributeTypes] counts the attributes that each tenant has sent.
///
/// The decoder in `otlp.decode` applies the rules in its single pass: `AttributeSchemaValidator` checks a row against its
/// schema, `StoredKeyNames` normalises its keys, and `AttributeKeySorter` sorts them.
@NullMarked
package io.openwit.gateway.rules;

import org.jspecify.annotations.NullMarked;
