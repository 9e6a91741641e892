package io.openwit.disk;

import io.openwit.system.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;

/// Keeps rows and secrets from the users that are neither the owner of a file nor in its group.
///
/// A directory that these users cannot enter hides all that is below it, so no code has to walk existing files.
/// On a file system with fixed modes, such as an SMB share, only the mount options can keep these users out.
public final class OtherUsers {
    /// The modes of new files and directories. The umask still limits the rights of the owner and the group.
    public static final FileAttribute<?> CLOSED_FILE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-rw----"));
    public static final FileAttribute<?> CLOSED_DIRECTORY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxrwx---"));

    private static final Logger LOG = Logger.getLogger(OtherUsers.class.getName());

    /// Bits of a mode. Source: inode(7).
    private static final int OF_OTHERS = 0007;
    private static final int OTHERS_ENTER = 0001;
    private static final int STICKY = 01000;
    private static final int ALL_PERMISSIONS = 07777;

    /// The homes of people, and directories that other programs need. The sticky bit marks further ones, like `/tmp`.
    private static final Pattern SHARED =
            Pattern.compile("/(root|(home|Users)(/[^/]++)?|etc|media|mnt|opt|run|srv|usr(/local)?|var(/lib|/log)?)?");

    private OtherUsers() {}

    /// Takes their rights from a directory, unless it is shared or belongs to another user. Follows links, and keeps
    /// the setgid bit. Best effort, because some volumes have fixed modes or are read-only.
    public static void takeRights(Path directory) {
        try {
            int mode = modeOf(directory);
            boolean isShared = (mode & STICKY) != 0 || SHARED.matcher(directory.toRealPath().toString()).matches();
            boolean isOwn = Files.getAttribute(directory, "unix:uid").equals(OperatingSystem.CURRENT.user());
            if ((mode & OF_OTHERS) != 0 && isOwn && !isShared) {
                Files.setAttribute(directory, "unix:mode", mode & ~OF_OTHERS);
                LOG.info("other users have lost their rights to a directory: dir=" + directory);
            }
        } catch (IOException e) {
            LOG.log(Level.FINE, "a directory keeps its mode: dir=" + directory, e);
        }
    }

    /// As [#takeRights], for a directory that has rows and may be missing. Warns if other users can still enter it.
    public static void exclude(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            takeRights(directory);
            if (canEnter(directory.toRealPath())) {
                LOG.warning("other users can enter a directory with rows; remove their rights: dir=" + directory);
            }
        }
    }

    private static boolean canEnter(Path directory) throws IOException {
        Path parent = directory.getParent();
        return (modeOf(directory) & OTHERS_ENTER) != 0 && (parent == null || canEnter(parent));
    }

    private static int modeOf(Path path) throws IOException {
        return (int) Files.getAttribute(path, "unix:mode") & ALL_PERMISSIONS;
    }
}
