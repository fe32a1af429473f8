package raftkv.tls;

import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.identity.Identity;
import raftkv.pem.Pem;
import raftkv.pem.TrustedCas;
import raftkv.pem.TrustedCas.Purpose;
import raftkv.pem.TrustedCas.Rejected;
import raftkv.raft.NodeId;

/**
 * The files that a node with TLS needs, in PEM.
 *
 * @param certificate of this node, and those between it and the authority if there are any
 * @param key of this node
 * @param authorities whose certificates this node accepts. While an authority is replaced, both
 */
public record TlsFiles(Path certificate, Path key, Path authorities) {
  private static final int DIGITAL_SIGNATURE = 0;

  /**
   * Reads the files and checks that they fit together.
   *
   * @param self the node that a {@code raftkv://} certificate must name
   * @param host where members dial this node, which any other certificate must cover
   * @throws TlsFault if a file is missing, damaged, or does not fit
   */
  public NodeCertificate read(NodeId self, String host) throws TlsFault {
    List<X509Certificate> chain = PemFiles.readCertificates(certificate);
    PrivateKey secret = PemFiles.readKey(key);
    List<X509Certificate> trusted = PemFiles.readCertificates(authorities);
    X509Certificate own = chain.get(0);
    if (!Pem.isKeyOf(secret, own)) {
      throw new TlsFault(
          key
              + " does not match the certificate "
              + certificate
              + Pem.adviceOnOrder(secret, chain));
    }
    checkTime(own);
    Identity identity = Identity.of(own);
    if (Identity.isClaimedBy(own)) {
      checkIdentity(identity, self);
    } else {
      checkUsage(own);
      checkHost(own, host);
    }
    NodeCertificate read = new NodeCertificate(secret, chain, trusted, identity);
    checkChain(read);
    return read;
  }

  private void checkIdentity(@Nullable Identity identity, NodeId self) throws TlsFault {
    if (identity == null || identity.role() != Identity.Role.NODE) {
      throw new TlsFault(
          certificate + " is not a node's certificate: it needs raftkv://CLUSTER/node/" + self);
    }
    if (!identity.isNode(self)) {
      throw new TlsFault(certificate + " belongs to node " + identity.name() + ", not to " + self);
    }
  }

  private void checkUsage(X509Certificate own) throws TlsFault {
    boolean allowsBoth;
    try {
      allowsBoth = Purpose.SERVER.isAllowedBy(own) && Purpose.CLIENT.isAllowedBy(own);
    } catch (CertificateException malformed) {
      allowsBoth = false;
    }
    if (!allowsBoth) {
      throw new TlsFault(
          certificate
              + " needs the extended key usages serverAuth and clientAuth, because a node also"
              + " connects to its peers with it");
    }
  }

  private void checkHost(X509Certificate own, String host) throws TlsFault {
    HostNames hosts = HostNames.of(own);
    if (!hosts.covers(host)) {
      throw new TlsFault(
          "%s is valid for %s, but not for this node's host %s: check --advertise and --peers"
              .formatted(certificate, hosts, host));
    }
  }

  private void checkChain(NodeCertificate read) throws TlsFault {
    X509Certificate[] chain = read.chain().toArray(new X509Certificate[0]);
    boolean[] keyUsage = chain[0].getKeyUsage();
    if (keyUsage != null && !keyUsage[DIGITAL_SIGNATURE]) {
      throw new TlsFault(certificate + " lacks the key usage digitalSignature, which TLS needs");
    }
    // Asked first, because a certificate may become valid during the check.
    boolean hasEarlyCa =
        Stream.concat(read.chain().stream(), read.authorities().stream())
            .anyMatch(TlsFiles::isNotValidYet);
    try {
      read.callers().recheck(chain, true);
      // A node is also a client of its peers.
      var _ = new TrustedCas(read.authorities()).path(chain, Purpose.CLIENT);
    } catch (CertificateException untrusted) {
      if (untrusted instanceof Rejected rejected
          && rejected.reason() == Rejected.Reason.UNKNOWN_CA) {
        throw new TlsFault(
            "%s is not signed by a CA in %s, or an intermediate CA is missing"
                .formatted(certificate, authorities));
      }
      throw new TlsFault(
          "%s cannot be used with %s: %s"
              .formatted(certificate, authorities, Causes.rootMessage(untrusted)),
          untrusted instanceof Rejected rejected
              && rejected.reason() == Rejected.Reason.VALIDITY
              && hasEarlyCa);
    }
  }

  private static boolean isNotValidYet(X509Certificate certificate) {
    try {
      certificate.checkValidity();
      return false;
    } catch (CertificateException invalid) {
      return invalid instanceof CertificateNotYetValidException;
    }
  }

  private void checkTime(X509Certificate own) throws TlsFault {
    try {
      own.checkValidity();
    } catch (CertificateExpiredException ended) {
      throw new TlsFault(
          certificate + " expired on " + own.getNotAfter().toInstant() + ": renew it");
    } catch (CertificateNotYetValidException early) {
      throw new TlsFault(
          certificate
              + " is not valid before "
              + own.getNotBefore().toInstant()
              + ": check this machine's clock",
          true);
    }
  }
}
