/// The figures of the console and of `openwit top`: rates, backlogs, tenants, and the sentence that names the
/// bottleneck. Begin with [FlowSampler].
@NullMarked
package io.openwit.admin.console.flow;

import org.jspecify.annotations.NullMarked;
