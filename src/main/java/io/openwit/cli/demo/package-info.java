/// The demo, and the Kafka broker that it starts.
@NullMarked
package io.openwit.cli.demo;

import org.jspecify.annotations.NullMarked;
