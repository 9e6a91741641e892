package io.openwit.config.check;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.openwit.disk.FileSystemDisk;
import io.openwit.model.FailureText;
import io.openwit.model.NodeId;
import io.openwit.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The name of the node that last used a data directory. It is the default of `node.id`, so that a node keeps its name
/// in a container with another host name. A WAL has the name in its headers; a role without one needs the file.
public final class StoredNodeId {
    private static final Logger LOG = Logger.getLogger(StoredNodeId.class.getName());
    private static final String FILE = "node.id";

    private StoredNodeId() {}

    /// Empty if the directory is new or unreadable.
    public static Optional<NodeId> read(Path directory) {
        try {
            return Wal.ownerOf(new FileSystemDisk(), directory.resolve("wal")).or(() -> inFile(directory));
        } catch (IOException e) {
            LOG.log(Level.FINE, "the WAL does not give the node's name; a start reports why", e);
            return inFile(directory);
        }
    }

    /// Call this while the process holds the directory. A failure is only logged, because a node with a full disk must
    /// still start.
    public static void write(Path directory, NodeId node) {
        if (inFile(directory).equals(Optional.of(node))) {
            return;
        }
        Path file = directory.resolve(FILE);
        try {
            new FileSystemDisk().replace(file, ByteBuffer.wrap((node.value() + "\n").getBytes(ISO_8859_1)));
        } catch (IOException e) {
            LOG.warning("the node's name cannot be stored: file=" + file + " reason=" + FailureText.of(e));
        }
    }

    private static Optional<NodeId> inFile(Path directory) {
        Path file = directory.resolve(FILE);
        if (!Files.isReadable(file)) {
            return Optional.empty();
        }
        try {
            return Optional.of(new NodeId(Files.readString(file, ISO_8859_1).strip()));
        } catch (IOException | IllegalArgumentException e) {
            LOG.warning("the stored name of the node is ignored: file=" + file + " reason=" + FailureText.of(e));
            return Optional.empty();
        }
    }
}
