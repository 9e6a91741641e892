package io.openwit.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Optional;
import java.util.UUID;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// A CA for one test. It signs certificates for 127.0.0.1 and localhost, and writes them as PEM files.
public final class Authority {
    private static final Duration A_DAY = Duration.ofDays(1);

    private final Path directory;
    private final X509Bundle root;

    /// Python trusts a certificate only if it names the key of its CA, and if that CA names its usage.
    private final byte[] keyId = UUID.randomUUID().toString().getBytes(US_ASCII);

    /// The CA's own certificate.
    private final Path file;

    /// A certificate with the CA's, and its key.
    public record Signed(Path certificate, Path key) {
        /// The files of a client or a port that trusts this CA.
        public TlsFiles trusting(Authority authority) {
            return new TlsFiles(
                    Optional.of(certificate), Optional.of(key),
                    Optional.of(authority.file()));
        }
    }

    /// @param directory gets the files
    public Authority(Path directory, String name) throws Exception {
        this.directory = directory;
        root = ca(name).setKeyUsage(true, KeyUsage.keyCertSign, KeyUsage.cRLSign)
                .notAfter(Instant.now().plus(A_DAY.multipliedBy(3650)))
                .addExtensionOctetString(Extension.subjectKeyIdentifier.getId(), false,
                        new SubjectKeyIdentifier(keyId).getEncoded())
                .buildSelfSigned();
        file = Files.writeString(directory.resolve(name + "-ca.pem"), root.getCertificatePEM());
    }

    public Path file() {
        return file;
    }

    /// Signs a certificate for 30 days, and writes `NAME.pem` and `NAME.key`.
    public Signed sign(String name) throws Exception {
        return sign(name, Instant.now().plus(A_DAY.multipliedBy(30)));
    }

    /// The same with another end.
    public Signed sign(String name, Instant ends) throws Exception {
        return write(name, sign(name, Algorithm.ecp256, ends));
    }

    /// Signs a certificate.
    X509Bundle sign(String name, Algorithm algorithm, Instant ends) throws Exception {
        return sign(leaf(name).algorithm(algorithm).notAfter(ends));
    }

    /// Signs a certificate that the test has described.
    public X509Bundle sign(CertificateBuilder certificate) throws Exception {
        return certificate.copy().addExtensionOctetString(Extension.authorityKeyIdentifier.getId(), false,
                new AuthorityKeyIdentifier(keyId).getEncoded()).buildIssuedBy(root);
    }

    /// A list in DER format that revokes these certificates.
    public byte[] revocationList(X509Bundle... revoked) throws Exception {
        Date yesterday = Date.from(Instant.now().minus(A_DAY));
        X509v2CRLBuilder list = new JcaX509v2CRLBuilder(root.getCertificate(), yesterday)
                .setNextUpdate(Date.from(Instant.now().plus(A_DAY)));
        for (X509Bundle each : revoked) {
            list.addCRLEntry(each.getCertificate().getSerialNumber(), yesterday, CRLReason.keyCompromise);
        }
        JcaContentSignerBuilder signer = new JcaContentSignerBuilder(root.getCertificate().getSigAlgName());
        return list.build(signer.build(root.getKeyPair().getPrivate())).getEncoded();
    }

    /// Describes a certificate for this machine that is valid from 30 days ago until in 30 days.
    public static CertificateBuilder leaf(String name) {
        return valid().subject("CN=" + name + ",O=Test").addSanDnsName("localhost").addSanIpAddress("127.0.0.1");
    }

    /// Describes the certificate of a CA with the same validity.
    static CertificateBuilder ca(String name) {
        return valid().subject("CN=" + name).setIsCertificateAuthority(true);
    }

    private static CertificateBuilder valid() {
        return new CertificateBuilder()
                .ecp256()
                .notBefore(Instant.now().minus(A_DAY.multipliedBy(30)))
                .notAfter(Instant.now().plus(A_DAY.multipliedBy(30)));
    }

    /// Writes `NAME.pem` and `NAME.key`.
    public Signed write(String name, X509Bundle signed) throws IOException {
        return new Signed(
                Files.writeString(directory.resolve(name + ".pem"), signed.getCertificatePathPEM()),
                Files.writeString(directory.resolve(name + ".key"), signed.getPrivateKeyPEM()));
    }
}
