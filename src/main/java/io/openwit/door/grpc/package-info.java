/// The OTLP/gRPC door. It passes bodies to the gateway as raw bytes, and turns outcomes into gRPC statuses.
@NullMarked
package io.openwit.door.grpc;

import org.jspecify.annotations.NullMarked;
