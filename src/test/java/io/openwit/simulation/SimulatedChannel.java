package io.openwit.simulation;

import io.grpc.ManagedChannel;
import java.util.concurrent.TimeUnit;

/// A channel to storage that has no connection and no thread. A subclass makes the calls.
public abstract class SimulatedChannel extends ManagedChannel {
    @Override
    public String authority() {
        return "storage";
    }

    @Override
    public ManagedChannel shutdown() {
        return this;
    }

    @Override
    public ManagedChannel shutdownNow() {
        return this;
    }

    @Override
    public boolean isShutdown() {
        return true;
    }

    @Override
    public boolean isTerminated() {
        return true;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return true;
    }
}
