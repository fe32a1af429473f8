package raftkv.peers;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.server.runtime.MachineRandom;
import raftkv.tls.ClusterSecret;

/** Cluster secrets and security settings for tests. */
final class Secrets {
  static final PeerSecurity NONE = security(null, false, () -> false);

  private Secrets() {}

  /** A secret with a line for each name. */
  static ClusterSecret of(String... names) throws Exception {
    Path file = Files.createTempFile("kv-test-secret", null);
    try {
      String padding = "-".repeat(32);
      return ClusterSecret.read(
          Files.writeString(file, String.join(padding + "\n", names) + padding));
    } finally {
      Files.delete(file);
    }
  }

  static PeerSecurity required(String... names) throws Exception {
    return security(of(names), false, () -> false);
  }

  static PeerSecurity optional(String... names) throws Exception {
    return security(of(names), true, () -> false);
  }

  static PeerSecurity security(
      @Nullable ClusterSecret secret, boolean isOptional, BooleanSupplier isAuthEnabled) {
    return new PeerSecurity(secret, isOptional, MachineRandom.secure(), isAuthEnabled, () -> false);
  }
}
