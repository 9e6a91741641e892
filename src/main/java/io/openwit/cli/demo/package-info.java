/// The demo, the Kafka broker that it starts, and a relay that makes this broker distant for a benchmark.
@NullMarked
package io.openwit.cli.demo;

import org.jspecify.annotations.NullMarked;
