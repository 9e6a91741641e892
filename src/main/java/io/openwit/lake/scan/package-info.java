/// Finds the files of the lake that a query needs ([io.openwit.lake.scan.LakeScan]), and keeps copies of them on this
/// node's disk ([io.openwit.lake.scan.LakeCache]).
@NullMarked
package io.openwit.lake.scan;

import org.jspecify.annotations.NullMarked;
