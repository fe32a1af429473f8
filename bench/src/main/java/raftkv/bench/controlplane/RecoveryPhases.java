package raftkv.bench.controlplane;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import raftkv.bench.machine.Processes;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.StateHashRequest;
import raftkv.proto.kv.v1.StatusRequest;
import raftkv.proto.kv.v1.StatusResponse;

/** The phases in which raftkv recovers under load. The load avoids the node that is down. */
record RecoveryPhases(Cluster cluster, Figures figures) {
  private static final int WRITES_BEFORE_FAULT = 500;
  private static final int RESTORED_LOAD_SECONDS = 2;

  void crash() throws IOException {
    recover(follower -> {});
  }

  void lag(int seconds) throws IOException {
    recover(follower -> cluster.runUntil(seconds, () -> false));
  }

  void lagBeyondLog() throws IOException {
    recover(
        follower -> {
          int leader = cluster.leader();
          long next = status(leader).getLastLogIndex() + 1;
          cluster.await(
              "the leader to drop entry " + next, () -> status(leader).getFirstLogIndex() > next);
        });
  }

  void wipe() throws IOException {
    recover(follower -> Processes.remove(cluster.nodes.data(follower)));
  }

  private void recover(IntConsumer whileDown) throws IOException {
    int follower = cluster.follower();
    long transfers = snapshotTransfers(follower);
    cluster.client.useOnly(id -> id != follower);
    try (Writers writers = startLoad()) {
      cluster.awaitWrites(writers, WRITES_BEFORE_FAULT);
      cluster.nodes.kill(List.of(follower));
      whileDown.accept(follower);
      long start = System.nanoTime();
      cluster.nodes.startStopped();
      cluster.await("node " + follower + " to catch up", () -> catchesUp(follower));
      figures.put("catch-up s", Figures.secondsSince(start));
      writers.finish(figures);
    }
    figures.put("snapshot transfers", (double) (snapshotTransfers(follower) - transfers));
    checkState(follower);
  }

  /** Whether the node counts in quorums, and applies within a second what is committed now. */
  private boolean catchesUp(int id) {
    if (!probe(id).getCounts()) {
      return false;
    }
    long committed = status(cluster.leader()).getCommitIndex();
    return cluster.runUntil(1, () -> probe(id).getAppliedIndex() >= committed);
  }

  private long snapshotTransfers(int id) throws IOException {
    try (Stream<String> lines =
        Files.lines(cluster.nodes.output(id), StandardCharsets.ISO_8859_1)) {
      return lines.filter(line -> line.contains("a snapshot arrives from")).count();
    }
  }

  void backup() throws IOException {
    Files.deleteIfExists(backupFile());
    try (Writers writers = startLoad()) {
      cluster.awaitWrites(writers, WRITES_BEFORE_FAULT);
      cluster.pods.save(podsBeforeBackup());
      long start = System.nanoTime();
      cluster.cli("backup", backupFile().toString());
      figures.put("backup s", Figures.secondsSince(start));
      figures.put("backup MB", Files.size(backupFile()) / Figures.MB);
      writers.finish(figures);
    }
    checkState(cluster.follower());
  }

  /** Deletes the cluster first, because the disk may not hold both. */
  void restore() throws IOException {
    if (!Files.exists(backupFile())) {
      throw new IOException("there is no backup: run the phase backup first");
    }
    Pods acknowledged = Pods.read(podsBeforeBackup());
    cluster.compactor.setPaused(true);
    cluster.nodes.wipeAll();
    try (Cluster restored =
        new Cluster(cluster.settings, cluster.nodes.singleSibling("restored"), acknowledged)) {
      try {
        restoreInto(restored);
      } finally {
        restored.report(figures);
      }
    }
  }

  private void restoreInto(Cluster restored) throws IOException {
    long start = System.nanoTime();
    restored.runTool(
        "kv-server",
        "restore",
        backupFile().toString(),
        "--id=1",
        "--members=1",
        "--cluster=restored",
        "--data-dir=" + restored.nodes.data(1));
    figures.put("restore s", Figures.secondsSince(start));
    new RestartPhases(restored, figures).timeFirstRead(restored.nodes.ids());
    new ReadPhases(restored, figures).verifyAll();
    new WritePhases(restored, figures).updates(RESTORED_LOAD_SECONDS);
  }

  private Path backupFile() {
    return cluster.nodes.directory.resolve("backup");
  }

  private Path podsBeforeBackup() {
    return cluster.nodes.directory.resolve("backup.pods");
  }

  private Writers startLoad() {
    int rate = cluster.settings.recoveryRate;
    return Writers.updating(
        cluster.client, cluster.pods, rate == 0 ? Writers.UNLIMITED : Writers.perSecond(rate));
  }

  private void checkState(int sampled) {
    StateHashRequest request =
        StateHashRequest.newBuilder().setIndex(status(cluster.leader()).getAppliedIndex()).build();
    List<String> hashes =
        cluster.nodes.ids().stream()
            .map(
                id ->
                    cluster
                        .client
                        .send(id, ClusterServiceGrpc.getStateHashMethod(), request)
                        .join()
                        .getStateHash())
            .toList();
    if (Set.copyOf(hashes).size() != 1) {
      figures.fail("state hashes differ at index " + request.getIndex() + ": " + hashes);
    }
    new ReadPhases(cluster, figures).verifySample(cluster.client, sampled);
  }

  private StatusResponse status(int id) {
    return cluster
        .client
        .send(id, ClusterServiceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
        .join();
  }

  private StatusResponse probe(int id) {
    return cluster
        .client
        .probe(id, ClusterServiceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
        .orElse(StatusResponse.getDefaultInstance());
  }
}
