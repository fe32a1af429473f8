package raftkv.e2e.clients;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import raftkv.bench.machine.Launcher;
import raftkv.e2e.cluster.Installation;

/** Three nodes of a real etcd, to compare with. */
final class RealEtcd implements AutoCloseable {
  private static final int NODES = 3;

  private final List<String> endpoints = freeAddresses();
  private final List<Process> nodes = new ArrayList<>();

  private RealEtcd() {}

  /** Starts the nodes under a directory and returns at once. */
  static RealEtcd start(Path directory) {
    RealEtcd cluster = new RealEtcd();
    List<String> peers = freeAddresses();
    try {
      for (int id = 1; id <= NODES; id++) {
        Path data = directory.resolve("etcd" + id);
        cluster.nodes.add(
            Launcher.etcd(EtcdPrograms.etcd(), id, cluster.endpoints.get(id - 1), peers, data)
                .with("--log-level=error", "--unsafe-no-fsync")
                .start(Path.of(data + ".out")));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return cluster;
  }

  private static List<String> freeAddresses() {
    return Installation.freePorts(NODES).stream().map(port -> "127.0.0.1:" + port).toList();
  }

  /** The addresses for clients. */
  List<String> endpoints() {
    return endpoints;
  }

  @Override
  public void close() {
    nodes.forEach(Process::destroyForcibly);
    nodes.forEach(node -> node.onExit().join());
  }
}
