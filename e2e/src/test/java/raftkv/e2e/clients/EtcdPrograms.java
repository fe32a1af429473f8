package raftkv.e2e.clients;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/**
 * The binaries of etcd that {@code bench/peers.sh etcd etcdctl} gets. {@code ETCD_BIN} and {@code
 * ETCDCTL_BIN} name other ones. Also etcd's client for Node.
 */
public final class EtcdPrograms {
  private static final String NODE_CLIENT = "etcd3@1.1.2";
  private static final Duration INSTALL_LIMIT = Duration.ofMinutes(3);

  private EtcdPrograms() {}

  public static Path etcd() {
    return find("etcd", "ETCD_BIN");
  }

  public static Path etcdctl() {
    return find("etcdctl", "ETCDCTL_BIN");
  }

  /** The programs of {@code bench/cloud} on etcd's Go client. */
  public static Path goClient() {
    Path program = Installation.home().resolve("bench/target/peers/go-client");
    if (!Files.isExecutable(program)) {
      abort("no Go client: run bench/peers.sh go-client");
    }
    return program;
  }

  /** Installs the client for Node into the build directory, once. Returns its {@code NODE_PATH}. */
  public static Path nodeModules() {
    Path home = Installation.home().resolve("e2e/target/etcd3");
    Path libraries = home.resolve("node_modules");
    if (!Files.exists(libraries.resolve("etcd3"))) {
      List<String> install = List.of("npm", "install", "--silent", "--no-audit", "--no-fund");
      List<String> command = new ArrayList<>(install);
      command.addAll(List.of("--no-save", "--prefix", home.toString(), NODE_CLIENT));
      try {
        Program npm = Program.run(Installation.home(), Map.of(), INSTALL_LIMIT, command);
        if (npm.exitCode() != 0) {
          abort("npm cannot install " + NODE_CLIENT + ": " + npm.lastErrorLine());
        }
      } catch (UncheckedIOException absent) {
        abort("no npm to install " + NODE_CLIENT + " with");
      }
    }
    return libraries;
  }

  private static Path find(String name, String variable) {
    String named = System.getenv(variable);
    Path program =
        named == null
            ? Installation.home().resolve("bench/target/peers/etcd/usr/bin").resolve(name)
            : Path.of(named);
    if (!Files.isExecutable(program)) {
      abort("no " + name + ": run bench/peers.sh " + name + ", or set " + variable);
    }
    return program;
  }
}
