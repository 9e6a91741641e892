package io.openwit.lake.ledger;

import java.io.IOException;

/// Postgres is older than the tables or than a storage node, so it was restored. Nothing may be published, committed or
/// deleted until the ledger is repaired.
public final class LakeSetBackException extends IOException {
    private static final long serialVersionUID = 1;

    /// @param finding what is missing in Postgres
    public LakeSetBackException(String finding) {
        super(finding);
    }
}
