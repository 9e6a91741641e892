/// Calls the admin port of a running node, for the commands and the demo. [TokenOptions] gives any command its token.
@NullMarked
package io.openwit.cli.client;

import org.jspecify.annotations.NullMarked;
