/// Writes requests with generated rows, for the load generator, benchmarks and tests. The same values give the same
/// bytes. No class is thread-safe. Read [OtlpGenerator] first.
@NullMarked
package io.openwit.otlp.generate;

import org.jspecify.annotations.NullMarked;
