package io.openwit.tls;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.openwit.job.Job;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.reload.WatchedConfigFiles;
import io.openwit.stepper.OnDemandStepper;
import io.openwit.stepper.Stepper;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import io.openwit.tls.ServerTls.ClientCertificates;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509TrustManager;

/// The certificates of this process, or of one output. Their files are read again when they change, and an alarm is raised before a
/// certificate ends. Ports with the same files share them. Clients whose certificates have ended, or whose CA has been
/// removed, lose their sessions and their connections.
///
/// Call [#server] and [#client] before the first step. One thread calls the methods of [Stepper].
public final class NodeCertificates implements OnDemandStepper {
    /// Interval at which ports with CAs forget their sessions, and check the certificates of their open connections.
    private static final Duration RECHECK = Duration.ofSeconds(10);

    private final Clocks clocks;
    private final Telemetry telemetry;
    private final Map<List<Path>, Shown> shown = new HashMap<>();
    private final Map<Path, Trusted> trusted = new HashMap<>();
    private final Set<Shown> shownAsClient = new HashSet<>();
    private final List<CheckingPort> checkingPorts = new ArrayList<>();
    private final List<WatchedConfigFiles<?>> reloads = new ArrayList<>();
    private final Job recheck;

    /// A certificate with its key, and what shows it in handshakes.
    private record Shown(Path file, AdvancedTlsX509KeyManager keys, Supplier<CertificateChain> chain) {}

    /// The CAs of a file, and what checks certificates with them.
    private record Trusted(AdvancedTlsX509TrustManager check, Supplier<List<X509Certificate>> authorities) {}

    /// A port that asks its clients for certificates.
    private record CheckingPort(ResettableSslContext sessions, ClientCertificateRechecker clients) {}

    public NodeCertificates(Clocks clocks, Telemetry telemetry) {
        this.clocks = clocks;
        this.telemetry = telemetry;
        recheck = Job.every(RECHECK, clocks, this::recheckClients).after(RECHECK);
    }

    /// The TLS of a port.
    ///
    /// @param clients what the port does about certificates of its clients, if the files name a CA
    /// @throws InvalidConfigFileException the files have errors
    public ServerTls server(TlsFiles files, ClientCertificates clients) throws InvalidConfigFileException {
        Optional<AdvancedTlsX509KeyManager> keys = keys(files);
        Optional<Trusted> trust = trust(files);
        Supplier<SSLContext> contexts = () -> ClientTls.context(keys, trust.map(Trusted::check));
        if (trust.isEmpty()) {
            return new ServerTls(contexts.get(), ClientCertificates.UNUSED,
                    new ClientCertificateRechecker(List::of, clocks));
        }
        CheckingPort port = new CheckingPort(
                new ResettableSslContext(contexts), new ClientCertificateRechecker(trust.get().authorities(), clocks));
        checkingPorts.add(port);
        return new ServerTls(port.sessions().context(), clients, port.clients());
    }

    /// The TLS of a client.
    ///
    /// @throws InvalidConfigFileException the files have errors
    public ClientTls client(TlsFiles files) throws InvalidConfigFileException {
        if (files.certificate().isPresent()) {
            shownAsClient.add(shown(files));
        }
        return new ClientTls(ClientTls.context(keys(files), trust(files).map(Trusted::check)));
    }

    /// The check of servers that [#client] uses, for a library that asks for it. Empty if the files name no CA.
    ///
    /// @throws InvalidConfigFileException the files have errors
    public Optional<X509TrustManager> trustManager(TlsFiles files) throws InvalidConfigFileException {
        return trust(files).map(Trusted::check);
    }

    private Optional<AdvancedTlsX509KeyManager> keys(TlsFiles files) throws InvalidConfigFileException {
        return files.certificate().isPresent() ? Optional.of(shown(files).keys()) : Optional.empty();
    }

    private Shown shown(TlsFiles files) throws InvalidConfigFileException {
        Path certificate = files.certificate().orElseThrow();
        List<Path> both = List.of(certificate, files.key().orElseThrow());
        Shown known = shown.get(both);
        if (known == null) {
            AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
            known = new Shown(certificate, keys, reloaded(both, (contents, _) -> {
                TlsIdentity identity = TlsIdentity.of(
                        () -> new PemFile(both.get(0), contents.get(0)),
                        () -> new PemFile(both.get(1), contents.get(1)));
                show(identity, keys);
                return identity.chain();
            }));
            shown.put(both, known);
            watch(known);
        }
        return known;
    }

    private Optional<Trusted> trust(TlsFiles files) throws InvalidConfigFileException {
        if (files.authorities().isEmpty()) {
            return Optional.empty();
        }
        Path file = files.authorities().get();
        Trusted known = trusted.get(file);
        if (known == null) {
            AdvancedTlsX509TrustManager check = check(List.of());
            known = new Trusted(check, reloaded(List.of(file), (contents, before) -> {
                List<X509Certificate> authorities = new PemFile(file, contents.getFirst()).certificates();
                trust(authorities, check);
                if (before.isPresent() && !before.get().equals(authorities)) {
                    recheck.runSoon();
                }
                return authorities;
            }));
            trusted.put(file, known);
        }
        return Optional.of(known);
    }

    private <T> Supplier<T> reloaded(List<Path> files, WatchedConfigFiles.Loader<T> loader)
            throws InvalidConfigFileException {
        WatchedConfigFiles<T> opened =
                WatchedConfigFiles.open(Alarm.CERTIFICATE_FILE, files, loader, clocks, telemetry);
        reloads.add(opened);
        return opened::current;
    }

    /// Shows a certificate in handshakes.
    static AdvancedTlsX509KeyManager keys(TlsIdentity identity) {
        AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
        show(identity, keys);
        return keys;
    }

    private static void show(TlsIdentity identity, AdvancedTlsX509KeyManager keys) {
        keys.updateIdentityCredentials(identity.key(), identity.chain().certificates().toArray(X509Certificate[]::new));
    }

    /// Checks the certificates of the other side with these CAs, and the name of a server.
    static AdvancedTlsX509TrustManager check(List<X509Certificate> authorities) {
        try {
            AdvancedTlsX509TrustManager check = AdvancedTlsX509TrustManager.newBuilder().build();
            trust(authorities, check);
            return check;
        } catch (CertificateException e) {
            throw new IllegalStateException("a check without CAs cannot fail to be made", e);
        }
    }

    private static void trust(List<X509Certificate> authorities, AdvancedTlsX509TrustManager check) {
        try {
            check.updateTrustCredentials(authorities.toArray(X509Certificate[]::new));
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("the JDK rejects a CA that it has read: " + FailureText.of(e), e);
        }
    }

    /// Takes over files that have changed, and checks the clients again if that is due.
    @Override
    public boolean step() {
        reloads.forEach(Stepper::step);
        shown.values().forEach(this::watch);
        return recheck.step();
    }

    @Override
    public Rest rest() {
        return new Rest(reloads.stream().mapToLong(each -> each.rest().nanos())
                .reduce(recheck.rest().nanos(), Math::min));
    }

    /// Call this when no thread steps any more. A port with the same files raises its alarms again.
    public void clearAlarms() {
        reloads.forEach(WatchedConfigFiles::clearAlarm);
        for (Shown each : shown.values()) {
            alarm(Alarm.CERTIFICATE_ENDING, each.file(), Optional.empty());
            alarm(Alarm.CERTIFICATE_USAGE, each.file(), Optional.empty());
        }
    }

    private void watch(Shown each) {
        CertificateChain chain = each.chain().get();
        Instant now = Instant.ofEpochSecond(0, clocks.wallNanos());
        List<X509Certificate> authorities =
                trusted.values().stream().flatMap(file -> file.authorities().get().stream()).toList();
        alarm(Alarm.CERTIFICATE_ENDING, each.file(), chain.ending(now, authorities));
        if (shownAsClient.contains(each)) {
            alarm(Alarm.CERTIFICATE_USAGE, each.file(), chain.unfitForClients());
        }
    }

    private void alarm(Alarm alarm, Path file, Optional<String> finding) {
        telemetry.alarms().set(alarm, file.toString(), finding.map(words -> file + ": " + words));
    }

    private void recheckClients() {
        for (CheckingPort port : checkingPorts) {
            // The sessions go first, so that a client that connects again shows the certificate that it has by then.
            port.sessions().forgetSessions();
            port.clients().dismissInvalid();
        }
    }
}
