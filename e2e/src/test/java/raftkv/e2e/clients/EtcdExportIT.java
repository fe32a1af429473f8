package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.clients.RandomStore.PASSWORD;
import static raftkv.e2e.clients.RandomStore.bytes;
import static raftkv.e2e.clients.RandomStore.call;
import static raftkv.e2e.clients.RandomStore.logIn;
import static raftkv.e2e.clients.RandomStore.range;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.bench.machine.Launcher;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Waiting;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.RangeRequest;

/**
 * A real etcd that is restored from an export answers as the node did, and so does a node that
 * imports the same file. {@code -Drandom.seed} selects other stores, and {@code -Drandom.runs} sets
 * their number.
 */
@Tag("long")
@Tag("release")
class EtcdExportIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String ROOT = "--user=root:" + PASSWORD;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final Path etcdutl = EtcdPrograms.etcdctl().resolveSibling("etcdutl");
  private final Path kvServer = Installation.launcher("kv-server");
  private final List<Integer> etcdPorts = Installation.freePorts(2);
  private final String etcdEndpoint = "127.0.0.1:" + etcdPorts.get(0);
  private final List<Process> processes = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  static LongStream seeds() {
    long first = Long.getLong("random.seed", 1);
    return LongStream.range(first, first + Integer.getInteger("random.runs", 1));
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsRevisionsAndDecisionsMatch(long seed) throws IOException {
    RandomStore store = new RandomStore(seed);
    try (Cluster cluster = Cluster.of(1, directory, Cluster.PATIENT_ELECTIONS)) {
      NodeProcess node = cluster.node(1);
      cluster.startAll();
      cluster.awaitHealthy();
      long revision = store.fill(connect(node.endpoint()));
      RandomStore.Contents expected = store.read(connect(node.endpoint()));
      assertThat(expected.keys()).hasSizeGreaterThan(3_000);
      assertThat(expected.decisions())
          .anyMatch(decision -> decision.endsWith("OK"))
          .anyMatch(decision -> decision.endsWith("PERMISSION_DENIED"));
      saveBackup(node.endpoint());
      node.kill();

      run(kvServer, "export-etcd", "backup", "--output", "etcd.db");
      run(kvServer, "export-etcd", node.dataDirectory(), "--output", "of-directory.db");
      assertThat(Files.mismatch(directory.resolve("etcd.db"), directory.resolve("of-directory.db")))
          .isEqualTo(-1);
      assertAFailedWriteLeavesNoFile();

      Channel etcd = restoreInEtcd(revision + 1);
      assertSame(store.read(etcd), expected);
      assertContinuesAfter(revision, logIn(etcd, "root", PASSWORD));

      node.wipe();
      run(
          kvServer,
          "restore",
          "etcd.db",
          "--id=1",
          "--members=1",
          "--data-dir",
          node.dataDirectory());
      node.start();
      assertSame(store.read(awaitLogin(node.endpoint())), expected);
    }
  }

  private void saveBackup(String endpoint) {
    run(EtcdPrograms.etcdctl(), "--endpoints", endpoint, ROOT, "snapshot", "save", "backup");
  }

  private void assertAFailedWriteLeavesNoFile() {
    String script = "ulimit -f 2048 && exec \"$0\" export-etcd backup --output failed.db";
    Program export =
        Program.run(
            directory, Map.of(), PATIENCE, List.of("sh", "-c", script, kvServer.toString()));
    assertThat(export.exitCode()).as(export.err()).isEqualTo(15);
    assertThat(export.lastErrorLine()).contains("cannot write failed.db: File too large");
    assertThat(directory).isDirectoryNotContaining("glob:**/failed.db*");
  }

  /** {@code snapshot status} also checks the structure of all pages. */
  private Channel restoreInEtcd(long revision) throws IOException {
    assertThat(run(etcdutl, "snapshot", "status", "etcd.db", "--write-out=json"))
        .contains("\"revision\":" + revision + ",");
    String peer = "127.0.0.1:" + etcdPorts.get(1);
    run(
        etcdutl,
        "snapshot",
        "restore",
        "etcd.db",
        "--data-dir=etcd",
        "--name=node1",
        "--initial-cluster=node1=http://" + peer,
        "--initial-advertise-peer-urls=http://" + peer);
    processes.add(
        Launcher.etcd(
                EtcdPrograms.etcd(), 1, etcdEndpoint, List.of(peer), directory.resolve("etcd"))
            .with("--log-level=error", "--unsafe-no-fsync")
            .start(directory.resolve("etcd.out")));
    return awaitLogin(etcdEndpoint);
  }

  /** Compares key by key, so that a failure does not print all values. */
  private static void assertSame(RandomStore.Contents actual, RandomStore.Contents expected) {
    assertThat(actual.keys().size()).isEqualTo(expected.keys().size());
    for (int i = 0; i < expected.keys().size(); i++) {
      assertThat(actual.keys().get(i)).isEqualTo(expected.keys().get(i));
    }
    assertThat(actual.leases()).isEqualTo(expected.leases());
    assertThat(actual.decisions()).containsExactlyElementsOf(expected.decisions());
  }

  /** The compaction at the end makes etcd rebalance every page of the exported tree. */
  private void assertContinuesAfter(long revision, Channel etcd) {
    RangeRequest past = range("last", "").setRevision(revision).build();
    assertThatThrownBy(() -> call(etcd, KVGrpc.getRangeMethod(), past))
        .hasMessageContaining("compacted");

    DeleteRangeRequest all =
        DeleteRangeRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0")).build();
    long next = call(etcd, KVGrpc.getDeleteRangeMethod(), all).getHeader().getRevision();
    assertThat(next).isEqualTo(revision + 2);
    Etcdctl etcdctl = new Etcdctl(List.of(etcdEndpoint), directory);
    etcdctl
        .start(ROOT, "watch", "large", "--rev=" + (revision + 1))
        .awaitOutput("DELETE\nlarge")
        .interrupt();

    call(
        etcd,
        KVGrpc.getCompactMethod(),
        CompactionRequest.newBuilder().setRevision(next).setPhysical(true).build());
    assertThat(call(etcd, KVGrpc.getRangeMethod(), range("\0", "\0").build()).getCount()).isZero();
  }

  private Channel awaitLogin(String endpoint) {
    Channel server = connect(endpoint);
    Waiting.eventually("root logs in")
        .ignoreExceptions()
        .untilAsserted(() -> logIn(server, "root", PASSWORD));
    return server;
  }

  private Channel connect(String endpoint) {
    ManagedChannel channel =
        ManagedChannelBuilder.forTarget(endpoint)
            .usePlaintext()
            .maxInboundMessageSize(64 << 20)
            .build();
    channels.add(channel);
    return channel;
  }

  private String run(Object... words) {
    List<String> command = Stream.of(words).map(String::valueOf).toList();
    Program program = Program.run(directory, Map.of("KV_HEAP", "32m"), PATIENCE, command);
    assertThat(program.exitCode()).as("%s: %s", command, program.err()).isZero();
    return program.out();
  }
}
