package io.openwit.nodes;

import io.openwit.net.CutProxy;
import io.openwit.testing.Command;
import io.openwit.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Faults of the disk and the network of single processes. A preloaded library causes them while a file exists in the
/// directory of the process, so they need neither root nor a namespace.
final class ProcessFaults {
    private static final String LIBRARY = """
            #include <arpa/inet.h>
            #include <stdio.h>
            #include <stdlib.h>
            #include <string.h>
            #include <sys/syscall.h>
            #include <unistd.h>

            static int is_on(const char *fault) {
                char path[4096];
                snprintf(path, sizeof path, "%s/%s", getenv("FAULTS"), fault);
                return access(path, F_OK) == 0;
            }

            static int force(long call, int fd) {
                while (is_on("FSYNC_HANGS")) usleep(20000);
                return syscall(call, fd);
            }

            int fsync(int fd) { return force(SYS_fsync, fd); }
            int fdatasync(int fd) { return force(SYS_fdatasync, fd); }

            ssize_t sendto(int fd, const void *data, size_t n, int flags, const struct sockaddr *to, socklen_t size) {
                return to && is_on("UDP_IS_LOST") ? (ssize_t) n : syscall(SYS_sendto, fd, data, n, flags, to, size);
            }

            int connect(int fd, const struct sockaddr *to, socklen_t size) {
                struct sockaddr_in6 copy; // IPv4 has its port at the same offset
                if ((to->sa_family == AF_INET || to->sa_family == AF_INET6) && size <= sizeof copy) {
                    char path[4096], proxy[8] = {0};
                    to = memcpy(&copy, to, size);
                    snprintf(path, sizeof path, "%s/%d", getenv("FAULTS"), ntohs(copy.sin6_port));
                    if (readlink(path, proxy, sizeof proxy - 1) > 0) copy.sin6_port = htons(atoi(proxy));
                }
                return syscall(SYS_connect, fd, to, size);
            }
            """;

    enum Fault {
        FSYNC_HANGS,

        /// Affects the packets that the process sends.
        UDP_IS_LOST
    }

    private final Path directory;
    private final Path library;

    ProcessFaults(Path directory) throws IOException, InterruptedException {
        Needs.tool("gcc", "gcc");
        this.directory = Files.createDirectories(directory);
        library = directory.resolve("faults.so");
        Path source = Files.writeString(directory.resolve("faults.c"), LIBRARY);
        Command.of("gcc", "-shared", "-fPIC", "-o", library.toString(), source.toString()).run();
    }

    /// What precedes the command of a node.
    List<String> wrapper(String node) throws IOException {
        return List.of("env", "LD_PRELOAD=" + library, "FAULTS=" + directoryOf(node));
    }

    void begin(String node, Fault fault) throws IOException {
        Files.createFile(directoryOf(node).resolve(fault.name()));
    }

    void end(String node, Fault fault) throws IOException {
        Files.deleteIfExists(directoryOf(node).resolve(fault.name()));
    }

    void endAll(String node) throws IOException {
        for (Fault fault : Fault.values()) {
            end(node, fault);
        }
    }

    /// Sends the node's later connections to a port on loopback through a proxy, which the caller closes.
    CutProxy proxy(String node, int port) throws IOException {
        CutProxy proxy = new CutProxy(port);
        Files.createSymbolicLink(
                directoryOf(node).resolve(Integer.toString(port)), Path.of(Integer.toString(proxy.port())));
        return proxy;
    }

    private Path directoryOf(String node) throws IOException {
        return Files.createDirectories(directory.resolve(node));
    }
}
