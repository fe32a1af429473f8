package raftkv.e2e.clients;

import static org.junit.jupiter.api.Assumptions.abort;

import java.nio.file.Files;
import java.nio.file.Path;
import raftkv.e2e.cluster.Installation;

/**
 * The binaries of etcd that {@code bench/peers.sh etcd etcdctl} gets. {@code ETCD_BIN} and {@code
 * ETCDCTL_BIN} name other ones.
 */
public final class EtcdPrograms {
  private EtcdPrograms() {}

  public static Path etcd() {
    return find("etcd", "ETCD_BIN");
  }

  public static Path etcdctl() {
    return find("etcdctl", "ETCDCTL_BIN");
  }

  private static Path find(String name, String variable) {
    String named = System.getenv(variable);
    Path program =
        named == null
            ? Installation.home().resolve("bench/target/peers/etcd/usr/bin").resolve(name)
            : Path.of(named);
    if (!Files.isExecutable(program)) {
      missing("no " + name + ": run bench/peers.sh " + name + ", or set " + variable);
    }
    return program;
  }

  /**
   * Skips the test, because a client cannot be had here. Fails it if {@code clients.required} is
   * set, as it is in continuous integration.
   */
  static void missing(String why) {
    if (Boolean.getBoolean("clients.required")) {
      throw new AssertionError(why);
    }
    abort(why);
  }
}
