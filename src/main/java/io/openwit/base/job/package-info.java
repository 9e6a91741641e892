/// The one way to do something again and again: [Job].
@NullMarked
package io.openwit.base.job;

import org.jspecify.annotations.NullMarked;
