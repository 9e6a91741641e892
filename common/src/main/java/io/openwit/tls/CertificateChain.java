package io.openwit.tls;

import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A certificate and those that signed it, as one side of a connection shows them to the other.
///
/// @param certificates its own certificate first, each other one after the one that it has signed
record CertificateChain(List<X509Certificate> certificates) {
    /// The longest time before its end at which a certificate is reported.
    private static final Duration MAX_NOTICE = Duration.ofDays(14);

    /// A certificate with a short life is reported in its last quarter, so that a renewal after half or two thirds of
    /// its life comes first.
    private static final int NOTICE_SHARE = 4;

    /// Extended key usages. Source: RFC 5280, 4.2.1.12.
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

    private static final String ANY_USAGE = "2.5.29.37.0";

    /// Index of a key usage. Source: RFC 5280, 4.2.1.3.
    private static final int DIGITAL_SIGNATURE = 0;

    CertificateChain {
        certificates = List.copyOf(certificates);
    }

    /// Finds the chain of a certificate. Many files have it in another order than clients need it, or still have the
    /// certificates that newer ones have replaced.
    static CertificateChain of(X509Certificate own, List<X509Certificate> found) {
        List<X509Certificate> chain = new ArrayList<>(List.of(own));
        while (true) {
            X509Certificate last = chain.getLast();
            Optional<X509Certificate> issuer =
                    best(found.stream().filter(other -> !chain.contains(other) && hasSigned(other, last)));
            if (issuer.isEmpty()) {
                return new CertificateChain(chain);
            }
            chain.add(issuer.get());
        }
    }

    /// Chooses among the certificates of one key: a valid one before others, and then the one that lasts longest.
    static Optional<X509Certificate> best(Stream<X509Certificate> candidates) {
        return candidates.max(Comparator.comparing(CertificateChain::isValid).thenComparing(CertificateChain::end));
    }

    /// By the clock with which the JDK checks the certificates of a handshake.
    private static boolean isValid(X509Certificate certificate) {
        try {
            certificate.checkValidity();
            return true;
        } catch (CertificateException _) {
            return false;
        }
    }

    /// The name is not enough, because a CA keeps its name when it gets a new key.
    private static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
        if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (NoSuchAlgorithmException _) {
            return true; // the other side may know the algorithm
        } catch (GeneralSecurityException _) {
            return false;
        }
    }

    /// Names the certificate that ends first among those that end soon, or have ended.
    ///
    /// Clients such as OpenSSL reject an expired root. Only the root of this chain counts, in its best copy, because
    /// a bundle of CAs often has expired roots that sign nothing.
    ///
    /// @param trusted further CAs, which may include the root
    Optional<String> ending(Instant now, List<X509Certificate> trusted) {
        List<X509Certificate> known = Stream.concat(certificates.stream(), trusted.stream()).toList();
        Optional<X509Certificate> root = of(certificates.getFirst(), known).certificates.stream()
                .filter(CertificateChain::isRoot)
                .findFirst();
        return Stream.concat(certificates.stream().filter(each -> isOwn(each) || !isRoot(each)), root.stream())
                .filter(certificate -> !now.isBefore(end(certificate).minus(notice(certificate))))
                .min(Comparator.comparing(CertificateChain::end))
                .map(certificate -> ending(certificate, now));
    }

    private static Duration notice(X509Certificate certificate) {
        Duration life = Duration.between(certificate.getNotBefore().toInstant(), end(certificate));
        Duration share = life.abs().dividedBy(NOTICE_SHARE);
        return share.compareTo(MAX_NOTICE) < 0 ? share : MAX_NOTICE;
    }

    private String ending(X509Certificate certificate, Instant now) {
        Instant end = end(certificate);
        String subject = certificate.getSubjectX500Principal().getName();
        if (isOwn(certificate)) {
            return "the certificate " + (now.isBefore(end) ? "ends at " : "has ended, and clients reject it: ") + end
                    + (subject.isEmpty() ? "" : " (" + subject + ")") + "; put a new one into the file";
        }
        if (isRoot(certificate)) {
            return "its root CA " + subject + (now.isBefore(end) ? " ends at " : " has ended at ") + end
                    + "; give a new root to all clients and nodes";
        }
        return "the CA certificate " + subject + " in its chain, signed by "
                + certificate.getIssuerX500Principal().getName() + ", "
                + (now.isBefore(end) ? "ends at " : "has ended at ") + end
                + "; replace it, or remove it if clients trust that CA directly";
    }

    /// Why a server refuses the certificate from a client; empty if its usages allow that.
    ///
    /// Source: JDK 25, `EndEntityChecker.checkTLSClient`.
    Optional<String> unfitForClients() {
        X509Certificate own = certificates.getFirst();
        String advice =
                ", so a server that asks for a client certificate rejects it; put one for clients into the file";
        boolean[] usage = own.getKeyUsage();
        if (usage != null && !usage[DIGITAL_SIGNATURE]) {
            return Optional.of("the certificate's key usage lacks digitalSignature" + advice);
        }
        try {
            List<String> purposes = own.getExtendedKeyUsage();
            return purposes == null || purposes.contains(CLIENT_AUTH) || purposes.contains(ANY_USAGE)
                    ? Optional.empty()
                    : Optional.of("the certificate's extended key usage lacks clientAuth" + advice);
        } catch (CertificateParsingException e) {
            return Optional.of("the certificate's extended key usage is damaged (" + e.getMessage() + ")" + advice);
        }
    }

    static boolean isRoot(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    private boolean isOwn(X509Certificate certificate) {
        return certificate.equals(certificates.getFirst());
    }

    private static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }
}
