package raftkv.tls;

import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.List;
import raftkv.pem.Pem;
import raftkv.ports.Identity;
import raftkv.raft.NodeId;

/**
 * The files that a node with TLS needs, in PEM.
 *
 * @param certificate of this node, and those between it and the authority if there are any
 * @param key of this node
 * @param authorities whose certificates this node accepts. While an authority is replaced, both
 */
public record TlsFiles(Path certificate, Path key, Path authorities) {
  /**
   * Reads the files and checks that they fit together.
   *
   * @param self the node that the certificate has to belong to
   * @throws TlsFault if a file is missing, damaged, or does not fit
   */
  public NodeCertificate read(NodeId self) throws TlsFault {
    List<X509Certificate> chain = PemFiles.readCertificates(certificate);
    PrivateKey secret = PemFiles.readKey(key);
    List<X509Certificate> trusted = PemFiles.readCertificates(authorities);
    X509Certificate own = chain.get(0);
    if (!Pem.isKeyOf(secret, own)) {
      throw new TlsFault(key + " is not the key of " + certificate);
    }
    checkTime(own);
    Identity identity = Identity.of(own);
    if (identity == null || identity.role() != Identity.Role.NODE) {
      throw new TlsFault(
          certificate + " is not a node's certificate: it needs raftkv://CLUSTER/node/" + self);
    }
    if (!identity.isNode(self)) {
      throw new TlsFault(certificate + " belongs to node " + identity.name() + ", not to " + self);
    }
    NodeCertificate read = new NodeCertificate(secret, chain, trusted, identity);
    if (!read.isFromItsAuthorities()) {
      throw new TlsFault(certificate + " is not from an authority in " + authorities);
    }
    return read;
  }

  private void checkTime(X509Certificate own) throws TlsFault {
    try {
      own.checkValidity();
    } catch (CertificateExpiredException ended) {
      throw new TlsFault(certificate + " ended on " + own.getNotAfter().toInstant() + ": renew it");
    } catch (CertificateNotYetValidException early) {
      throw new TlsFault(
          certificate
              + " is not valid before "
              + own.getNotBefore().toInstant()
              + ": is this machine's clock right?");
    }
  }
}
