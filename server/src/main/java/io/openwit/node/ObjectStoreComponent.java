package io.openwit.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.config.check.LakeConfigCheck;
import io.openwit.disk.Disk;
import io.openwit.disk.FileSystemDisk;
import io.openwit.disk.OtherUsers;
import io.openwit.erase.BucketErasureRecords;
import io.openwit.keys.ConfigKey;
import io.openwit.keys.NodeSettings;
import io.openwit.objects.AwsKeyFile;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectStoreRejectedException;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.objects.RoutingObjectStore;
import io.openwit.process.CommandException;
import io.openwit.process.Wiring;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.storage.config.LakeSettings;
import io.openwit.telemetry.Alarm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The buckets and directories of objects that the components of this process share.
final class ObjectStoreComponent {
    private static final Logger LOG = Logger.getLogger(ObjectStoreComponent.class.getName());

    /// An empty file at the top of a `file://` directory, which shows that its volume is mounted.
    private static final String MARKER = ".openwit-volume";

    private final Wiring wiring;

    /// Null until a component needs it.
    private @Nullable RoutingObjectStore store;

    private boolean watchesKeys;

    ObjectStoreComponent(Wiring wiring) {
        this.wiring = wiring;
    }

    /// Tries the place that a key names. The start goes on if the store is only away.
    ///
    /// @throws CommandException the store refuses this node, or the file of keys has a mistake
    ObjectStore open(ConfigKey<Optional<ObjectUrl>> key) throws CommandException {
        if (store == null) {
            store = new RoutingObjectStore(LakeConfigCheck.buckets(wiring.config()), wiring.telemetry().metrics());
        }
        ObjectUrl url = wiring.get(key).orElseThrow();
        try {
            if (url.isFile()) {
                excludeOtherUsers(key, Path.of("/", url.key()));
                // The publisher of the lake looks for its tables instead.
                if (!key.equals(LakeSettings.LAKE_WAREHOUSE)) {
                    requireMount(store, url);
                }
            } else if (!watchesKeys && store.keyFile().isPresent()) {
                watchKeys(store.keyFile().get());
            }
            store.probe(url, wiring.get(NodeSettings.NODE_ID_KEY).toString());
        } catch (ObjectStoreRejectedException | InvalidConfigFileException e) {
            String page = key.equals(LakeSettings.LAKE_WAREHOUSE) ? "docs/storage.md#the-lake" : "docs/recovery.md";
            throw CommandException.usage(key.name() + ": " + e.getMessage(), e).see(page);
        } catch (IOException e) {
            LOG.warning("the node starts although " + key.name() + " is out of reach: " + e.getMessage());
        }
        return store;
    }

    /// Writes the marker only at the first use of a directory, because a later start may lack the mount too.
    private void requireMount(RoutingObjectStore objects, ObjectUrl directory) throws IOException {
        Disk disk = new FileSystemDisk();
        Path records = wiring.directory().resolve("buckets");
        Path record = records.resolve("marked-" + UUID.nameUUIDFromBytes(directory.key().getBytes(UTF_8)));
        ObjectUrl marker = directory.resolve(MARKER);
        boolean isFirstUse = !disk.exists(record);
        if (isFirstUse) {
            objects.put(marker, ObjectUploadBody.of(new byte[0]));
        }
        objects.requireMarker(directory, marker);
        if (isFirstUse) {
            disk.createDirectories(records);
            disk.replace(record, UTF_8.encode(directory + "\n"));
        }
    }

    private void excludeOtherUsers(ConfigKey<Optional<ObjectUrl>> key, Path directory) throws IOException {
        if (key.equals(LakeSettings.LAKE_WAREHOUSE)) {
            // The warehouse itself keeps its mode, because it may have the tables of other users too.
            OtherUsers.exclude(directory.resolve(wiring.get(LakeSettings.LAKE_NAMESPACE)));
        } else {
            OtherUsers.takeRights(directory);
            OtherUsers.exclude(directory.resolve(wiring.get(NodeSettings.NODE_ID_KEY).value()));
        }
        OtherUsers.exclude(directory.resolve(BucketErasureRecords.DIRECTORY));
    }

    private void watchKeys(AwsKeyFile file) throws InvalidConfigFileException {
        file.follow(wiring.watch("object-store-keys", Alarm.OBJECT_STORE_CREDENTIALS_FILE, file.path(),
                (contents, _) -> file.checked(contents.getFirst())));
        watchesKeys = true;
    }

    void stop() {
        if (store != null) {
            store.close();
        }
    }
}
