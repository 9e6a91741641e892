package io.openwit.tls;

import static io.openwit.reload.InvalidConfigFileException.collect;

import io.openwit.reload.InvalidConfigFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.KeyManager;

/// The PEM files of one port or of one client. A certificate needs its key.
///
/// @param certificate the certificate, and those that signed it
/// @param key the private key of the certificate
/// @param authorities the CAs whose certificates are trusted; for a client, empty for those of the JVM
public record TlsFiles(Optional<Path> certificate, Optional<Path> key, Optional<Path> authorities) {
    public static final TlsFiles NONE = new TlsFiles(Optional.empty(), Optional.empty(), Optional.empty());

    /// All errors in the files, one line each.
    public List<String> errors() {
        List<String> errors = new ArrayList<>();
        collect(this::identity, errors::add);
        collect(this::trusted, errors::add);
        return errors;
    }

    /// Shows a certificate, for a client whose library makes the connections. Reads the files once.
    ///
    /// @throws InvalidConfigFileException the files have errors
    public static KeyManager keyManager(Path certificate, Path key) throws InvalidConfigFileException {
        return NodeCertificates.keys(TlsIdentity.of(() -> PemFile.read(certificate), () -> PemFile.read(key)));
    }

    /// One line about a certificate of the chain that ends soon, or has ended; empty if there is none.
    public Optional<String> ending(Instant now) {
        return finding(chain -> chain.ending(now, List.of()));
    }

    /// One line that says why servers refuse the certificate from a client; empty if they do not.
    public Optional<String> unfitForClients() {
        return finding(CertificateChain::unfitForClients);
    }

    /// Empty without a certificate, or if its files have an error.
    private Optional<String> finding(Function<CertificateChain, Optional<String>> check) {
        try {
            return identity().map(TlsIdentity::chain).flatMap(check).map(words -> certificate.get() + ": " + words);
        } catch (InvalidConfigFileException e) {
            return Optional.empty(); // reported by [#errors]
        }
    }

    Optional<TlsIdentity> identity() throws InvalidConfigFileException {
        if (certificate.isEmpty() || key.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                TlsIdentity.of(() -> PemFile.read(certificate.get()), () -> PemFile.read(key.get())));
    }

    Optional<List<X509Certificate>> trusted() throws InvalidConfigFileException {
        return authorities.isEmpty()
                ? Optional.empty()
                : Optional.of(PemFile.read(authorities.get()).certificates());
    }
}
