/// Erases a tenant on one node: records the order, and lets each owner of data delete its part until all are done, also
/// across a crash. Read [io.openwit.admin.erase.Erasures] first.
@NullMarked
package io.openwit.admin.erase;

import org.jspecify.annotations.NullMarked;
