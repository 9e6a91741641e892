/// Decides which client sends a request, and for which tenant.
///
/// 1. [Authenticator] turns what a source knows of a [ClientInfo] into an [Authentication], which names the [Caller].
/// 2. [Tokens] finds a [Token]. [TokenFile] reads the operator's file into a [TokenSet], and again when it changes.
@NullMarked
package io.openwit.gateway.access;

import org.jspecify.annotations.NullMarked;
