/// Calls the admin port of a running node, for the commands and the demo.
@NullMarked
package io.openwit.cli.client;

import org.jspecify.annotations.NullMarked;
