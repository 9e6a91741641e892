/// Divides limited room and turns among tenants, so that one tenant cannot starve the others.
///
/// 1. [FairShares] divides room: a tenant gets more only while it holds less than what is free.
/// 2. [FairTurnCounter] numbers work, so that the tenant that was served least goes next.
/// 3. [FairQueue] holds work in that order, and [FairThreadQueue] holds waiting threads in it.
@NullMarked
package io.openwit.base.fairness;

import org.jspecify.annotations.NullMarked;
