package io.openwit.storage.lake;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.model.Clocks;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.logging.Logger;

/// Finds out whether another running installation, which has another Postgres, uses the same tables. To the catalog
/// and the ledger, that looks like a restored Postgres.
///
/// The holder of the lease keeps its name in the object `committer` beside the tables. Each Postgres has one holder, so
/// a name that is overwritten again and again shows a second Postgres. No clocks are compared, and a holder that is
/// alone only reads. An instance is owned by the thread `lake-commit`.
///
/// An installation that is stopped, or whose Postgres is down, counts as lost, so a repair takes over its tables. While
/// two installations run, the one that continues deletes no orphans and erases nothing, and a repair fails.
public final class OtherInstallationCheck {
    private static final Logger LOG = Logger.getLogger(OtherInstallationCheck.class.getName());

    /// The holder is alone when its name has stayed for this many looks in a row.
    private static final int QUIET_POLLS = 5;

    /// The first other name is that of the previous holder, and the second may be a late write of it.
    private static final int SHARED_AT_NAMES = 3;

    /// Enough for the lease of a killed node to end, and for the quiet looks of the next holder.
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);

    private static final Duration POLL = Duration.ofMillis(200);

    /// The word after the name in the object.
    private static final String NEW = " new";

    private static final String ALONE = " alone";
    private static final String SHARED = " shared";

    private final Lake lake;
    private final String holder;
    private int quietPolls;
    private int otherNames;

    OtherInstallationCheck(Lake lake, String holder) {
        this.lake = lake;
        this.holder = holder;
    }

    /// Reads the object, and repairs it. Call this at each renewal of the lease.
    void check() throws IOException {
        String found = read(lake);
        boolean isOwn = found.startsWith(holder + " ");
        quietPolls = isOwn ? Math.min(quietPolls + 1, QUIET_POLLS) : 0;
        int names = quietPolls == QUIET_POLLS ? 0 : otherNames + (isOwn ? 0 : 1);
        String line = holder + (quietPolls == QUIET_POLLS ? ALONE : names >= SHARED_AT_NAMES ? SHARED : NEW);
        if (!line.equals(found)) {
            lake.objects().put(urlIn(lake), ObjectUploadBody.of(line.getBytes(UTF_8)));
        }
        if (names == SHARED_AT_NAMES && !isOwn) {
            LOG.warning(finding(lake));
        }
        otherNames = names;
    }

    /// Fails if another installation was running some seconds ago.
    public static void check(Lake lake) throws IOException {
        if (isShared(lake)) {
            throw new IOException(finding(lake));
        }
    }

    public static boolean isShared(Lake lake) throws IOException {
        return read(lake).endsWith(SHARED);
    }

    /// Waits until the holder of this ledger's lease is alone, unless the tables never had a committer.
    ///
    /// @throws IOException another installation is running, or that is still unknown after [#MAX_WAIT]
    public static void await(Lake lake, Clocks clocks) throws IOException {
        long endNanos = clocks.monotonicNanos() + MAX_WAIT.toNanos();
        String last = read(lake);
        for (String line = last; !line.isEmpty(); last = line, line = read(lake)) {
            String own = lake.postgres().leaseHolder().orElse("");
            if (line.equals(own + ALONE)) {
                return;
            }
            if (!line.equals(last) && !line.startsWith(own + " ")) {
                throw new IOException(finding(lake));
            }
            if (clocks.monotonicNanos() - endNanos >= 0) {
                check(lake);
                throw new IOException("no node has found out yet whether another installation writes to "
                        + lake.config() + "; try again");
            }
            clocks.pause(POLL.toNanos());
        }
    }

    public static String finding(Lake lake) {
        return "another installation, with another Postgres, writes to " + lake.config()
                + "; stop one of the two, and give it another lake.warehouse or lake.namespace";
    }

    /// Empty if the object is missing.
    private static String read(Lake lake) throws IOException {
        try {
            return new String(lake.objects().readAll(urlIn(lake)), UTF_8);
        } catch (NoSuchFileException _) {
            return "";
        }
    }

    private static ObjectUrl urlIn(Lake lake) {
        return lake.config().directory().resolve("committer");
    }
}
