/// What the translations of other protocols share: their contract [Transcoder], a cursor over protobuf
/// ([ProtoFields]), and a writer of attributes and ids ([TextFields]).
@NullMarked
package io.openwit.wire.transcode;

import org.jspecify.annotations.NullMarked;
