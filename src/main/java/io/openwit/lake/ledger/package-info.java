/// The ledger of the lake in Postgres: which batches are stored, and which files wait for their commit.
package io.openwit.lake.ledger;
