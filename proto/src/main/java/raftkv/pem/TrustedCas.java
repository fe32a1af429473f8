package raftkv.pem;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies certificate chains against a set of CAs. Thread-safe.
 *
 * <p>The JDK treats a trusted certificate as just a name and a key, and ignores the extended key
 * usage of intermediates. Go and OpenSSL enforce what each CA's certificate restricts. So this
 * class finds a path that satisfies those restrictions, and then has the JDK validate that path.
 */
public final class TrustedCas extends X509ExtendedTrustManager {
  /** Bounds the work for a chain whose certificates all sign each other. */
  private static final int MAX_SIGNATURE_CHECKS = 100;

  private static final int KEY_CERT_SIGN = 5;
  private static final String ANY_PURPOSE = "2.5.29.37.0";
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}]");

  /** The extensions of RFC 5280 that a CA may mark as critical. */
  private static final Set<String> KNOWN_EXTENSIONS =
      Set.of(
          "2.5.29.15", // key usage
          "2.5.29.17", // subject alternative names
          "2.5.29.19", // basic constraints
          NameConstraints.EXTENSION,
          "2.5.29.31", // CRL distribution points
          "2.5.29.32", // policies
          "2.5.29.33", // policy mappings
          "2.5.29.36", // policy constraints
          "2.5.29.37", // extended key usage
          "2.5.29.54"); // inhibit anyPolicy

  private final List<X509Certificate> trusted;
  private final X509ExtendedTrustManager jdk;

  /** The end of a connection that presents a certificate. */
  public enum Purpose {
    SERVER("serverAuth", "1.3.6.1.5.5.7.3.1"),
    CLIENT("clientAuth", "1.3.6.1.5.5.7.3.2");

    private final String usage;
    private final String identifier;

    Purpose(String usage, String identifier) {
      this.usage = usage;
      this.identifier = identifier;
    }

    /** Whether the certificate's extended key usage, if it has one, includes this purpose. */
    public boolean isAllowedBy(X509Certificate certificate) throws CertificateException {
      List<String> usages = certificate.getExtendedKeyUsage();
      return usages == null || usages.contains(identifier) || usages.contains(ANY_PURPOSE);
    }
  }

  /** A chain has no acceptable path to a trusted CA. The message is safe to log. */
  public static final class Rejected extends CertificateException {
    private static final long serialVersionUID = 1L;

    /** What is wrong with the chain. */
    public enum Reason {
      UNKNOWN_CA,
      /** Expired, or not yet valid. */
      VALIDITY,
      RESTRICTED
    }

    private final Reason reason;

    private Rejected(Reason reason, String message) {
      super(printable(message));
      this.reason = reason;
    }

    public Reason reason() {
      return reason;
    }
  }

  /** Trusts each of the certificates, whether it is a root, an intermediate or a leaf. */
  public TrustedCas(List<X509Certificate> trusted) {
    this.trusted = List.copyOf(trusted);
    try {
      KeyStore store = KeyStore.getInstance("JKS");
      store.load(null, null);
      for (X509Certificate certificate : trusted) {
        store.setCertificateEntry(Integer.toString(store.size()), certificate);
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      this.jdk = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException impossible) {
      throw new IllegalStateException("this Java cannot check certificates", impossible);
    }
  }

  /**
   * Finds the shortest path from the leaf to a trusted certificate that all its CAs allow. There
   * may be several candidates, such as an expired root and its renewal.
   *
   * @param chain the leaf, then intermediates in any order
   * @throws CertificateException the reason against the first candidate, if none is acceptable
   */
  public X509Certificate[] path(X509Certificate[] chain, Purpose purpose)
      throws CertificateException {
    CertificateException first = null;
    for (List<X509Certificate> path : candidates(List.of(chain))) {
      try {
        check(path, purpose);
        return path.toArray(new X509Certificate[0]);
      } catch (CertificateException rejected) {
        first = first == null ? rejected : first;
      }
    }
    String issuer = chain[chain.length - 1].getIssuerX500Principal().getName();
    throw first != null
        ? first
        : new Rejected(
            Rejected.Reason.UNKNOWN_CA, "the certificate is from an unknown CA, '" + issuer + "'");
  }

  /** A breadth-first search along signatures. */
  private List<List<X509Certificate>> candidates(List<X509Certificate> chain) {
    List<X509Certificate> known = Stream.concat(trusted.stream(), chain.stream()).toList();
    List<List<X509Certificate>> complete = new ArrayList<>();
    Deque<List<X509Certificate>> partial = new ArrayDeque<>(List.of(chain.subList(0, 1)));
    int checks = 0;
    while (!partial.isEmpty()) {
      List<X509Certificate> path = partial.remove();
      X509Certificate last = path.get(path.size() - 1);
      if (trusted.contains(last)) {
        complete.add(path);
        continue;
      }
      for (X509Certificate issuer : namedIssuers(last, known).toList()) {
        if (!path.contains(issuer) && checks++ < MAX_SIGNATURE_CHECKS && signed(issuer, last)) {
          partial.add(Stream.concat(path.stream(), Stream.of(issuer)).toList());
        }
      }
    }
    return complete;
  }

  /**
   * The certificate that expires first, among the leaf and the CAs above it. Where a CA has several
   * certificates, a trusted root counts before a presented intermediate, and that before a trusted
   * one, which clients may not have. Among equals, the one that lasts longest counts.
   */
  public static X509Certificate firstToExpire(
      List<X509Certificate> chain, List<X509Certificate> trusted) {
    List<List<X509Certificate>> preferred =
        List.of(
            trusted.stream().filter(TrustedCas::isRoot).toList(),
            chain.stream().filter(certificate -> !isRoot(certificate)).toList(),
            trusted);
    Comparator<X509Certificate> byExpiry = Comparator.comparing(X509Certificate::getNotAfter);
    List<X509Certificate> path = new ArrayList<>();
    Optional<X509Certificate> next = Optional.of(chain.get(0));
    while (next.isPresent() && !path.contains(next.get())) {
      X509Certificate last = next.get();
      path.add(last);
      next =
          preferred.stream()
              .map(among -> namedIssuers(last, among).filter(ca -> signed(ca, last)).max(byExpiry))
              .flatMap(Optional::stream)
              .findFirst();
    }
    return Collections.min(path, byExpiry);
  }

  private static boolean isRoot(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
  }

  private static Stream<X509Certificate> namedIssuers(
      X509Certificate certificate, List<X509Certificate> among) {
    return among.stream()
        .filter(ca -> ca.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()))
        .distinct();
  }

  private static boolean signed(X509Certificate issuer, X509Certificate certificate) {
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException otherKey) {
      return false;
    }
  }

  private static void check(List<X509Certificate> path, Purpose purpose)
      throws CertificateException {
    for (int i = 0; i < path.size(); i++) {
      X509Certificate certificate = path.get(i);
      String name = i == 0 ? "the certificate '%s' %s" : "the CA certificate '%s' %s";
      String subject = certificate.getSubjectX500Principal().getName();
      String expiry = validityProblem(certificate);
      if (expiry != null) {
        throw new Rejected(Rejected.Reason.VALIDITY, name.formatted(subject, expiry));
      }
      String restriction =
          i == 0 ? null : violation(certificate, path.subList(0, i), i == path.size() - 1, purpose);
      if (restriction != null) {
        throw new Rejected(Rejected.Reason.RESTRICTED, name.formatted(subject, restriction));
      }
    }
  }

  /** Returns "expired at ..." or "is not valid until ...", or null if it is valid now. */
  public static @Nullable String validityProblem(X509Certificate certificate) {
    try {
      certificate.checkValidity();
      return null;
    } catch (CertificateExpiredException expired) {
      return "expired at " + certificate.getNotAfter().toInstant();
    } catch (CertificateNotYetValidException early) {
      return "is not valid until " + certificate.getNotBefore().toInstant();
    }
  }

  /** Why a CA does not allow the certificates below it, or null. */
  private static @Nullable String violation(
      X509Certificate ca, List<X509Certificate> below, boolean isTrusted, Purpose purpose)
      throws CertificateException {
    // Version 1 has no extensions, so such a root cannot say that it is a CA.
    int pathLength = isTrusted && ca.getVersion() < 3 ? below.size() : ca.getBasicConstraints();
    if (pathLength < 0) {
      return "lacks the basic constraint CA:TRUE";
    }
    if (below.size() - 1 > pathLength) {
      return "allows at most " + pathLength + " intermediate CAs below it (pathlen)";
    }
    boolean[] keyUsage = ca.getKeyUsage();
    if (keyUsage != null && !keyUsage[KEY_CERT_SIGN]) {
      return "lacks the key usage keyCertSign";
    }
    if (!purpose.isAllowedBy(ca)) {
      return "lacks the extended key usage " + purpose.usage;
    }
    Set<String> critical = ca.getCriticalExtensionOIDs();
    for (String extension : critical == null ? Set.<String>of() : critical) {
      if (!KNOWN_EXTENSIONS.contains(extension)) {
        return "has the unknown critical extension " + extension;
      }
    }
    return NameConstraints.violation(ca, below, isTrusted);
  }

  /** Replaces control characters, with which a name in a certificate could forge a log line. */
  public static String printable(String text) {
    return UNPRINTABLE.matcher(text).replaceAll("?");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    jdk.checkClientTrusted(path(chain, Purpose.CLIENT), authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    jdk.checkClientTrusted(path(chain, Purpose.CLIENT), authType, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    jdk.checkClientTrusted(path(chain, Purpose.CLIENT), authType, engine);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    jdk.checkServerTrusted(path(chain, Purpose.SERVER), authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    jdk.checkServerTrusted(path(chain, Purpose.SERVER), authType, socket);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    jdk.checkServerTrusted(path(chain, Purpose.SERVER), authType, engine);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return jdk.getAcceptedIssuers();
  }
}
