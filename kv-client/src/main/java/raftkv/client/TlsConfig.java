package raftkv.client;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The files for a cluster whose nodes use TLS, in PEM. {@code kv-server cert client NAME} makes
 * them.
 *
 * <pre>{@code
 * ClientConfig config =
 *     ClientConfig.of(List.of("node1:9001", "node2:9001", "node3:9001"))
 *         .withTls(TlsConfig.of(ca, certificate, key));
 * }</pre>
 *
 * @param authority that the nodes' certificates come from
 * @param certificate of this client; null if the nodes let clients in without one
 * @param key of that certificate; null without one
 */
public record TlsConfig(Path authority, @Nullable Path certificate, @Nullable Path key) {
  /**
   * Checks that certificate and key come together.
   *
   * @throws IllegalArgumentException if one is missing; the message is made for the user
   */
  public TlsConfig {
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException("a certificate and its key are needed together");
    }
  }

  /** For a client that shows a certificate. */
  public static TlsConfig of(Path authority, Path certificate, Path key) {
    return new TlsConfig(authority, certificate, key);
  }

  /** For nodes that let clients in without a certificate. */
  public static TlsConfig of(Path authority) {
    return new TlsConfig(authority, null, null);
  }
}
