/// What differs between Linux and other systems. Read [OperatingSystem] first.
@NullMarked
package io.openwit.base.system;

import org.jspecify.annotations.NullMarked;
