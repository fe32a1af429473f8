package raftkv.client;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The PEM files for TLS, from {@code kv-server cert client NAME} or an existing PKI. The key may be
 * PKCS #8, PKCS #1 or SEC1, must not be encrypted, and may share a file with the certificate. Nodes
 * are verified by CA and host name. New connections use the files' current contents, so a renewal
 * needs no restart.
 *
 * <pre>{@code
 * ClientConfig config =
 *     ClientConfig.of(List.of("node1:9001", "node2:9001", "node3:9001"))
 *         .withTls(TlsConfig.of(ca, certificate, key));
 * }</pre>
 *
 * @param authority the CA certificates that the nodes' certificates must chain to
 * @param certificate the client certificate, followed by any intermediates; null for none
 * @param key the certificate's private key; null for none
 */
public record TlsConfig(Path authority, @Nullable Path certificate, @Nullable Path key) {
  /**
   * Checks that certificate and key come together.
   *
   * @throws IllegalArgumentException if only one is given
   */
  public TlsConfig {
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException("a client certificate and its key must be given together");
    }
  }

  /** Returns a configuration with a client certificate. */
  public static TlsConfig of(Path authority, Path certificate, Path key) {
    return new TlsConfig(authority, certificate, key);
  }

  /** Returns a configuration without a client certificate. */
  public static TlsConfig of(Path authority) {
    return new TlsConfig(authority, null, null);
  }
}
