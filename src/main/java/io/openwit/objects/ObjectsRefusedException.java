package io.openwit.objects;

import java.io.IOException;

/// The store has refused a request because of its keys, its region, its bucket or its rights. The message is one line
/// that names what to correct.
public final class ObjectsRefusedException extends IOException {
    private static final long serialVersionUID = 1;

    ObjectsRefusedException(String message, Throwable cause) {
        super(message, cause);
    }
}
