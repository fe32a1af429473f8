package raftkv.e2e.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KeyRange;
import raftkv.client.Watch;
import raftkv.client.WatchOptions;
import raftkv.e2e.cluster.NodeProcess;

/**
 * Three nodes on small, uneven disks cycle through filling, deleting, damage and restarts. The
 * operator does only what docs/recovery.md says. {@code .ci/release recovery-run} runs this.
 */
class RecoveryRun {
  private static final int[] VALUE_BYTES = {64 << 10, 4 << 10, 400};
  private static final List<String> DAMAGED_FILES =
      List.of("values-", "snapshot-", "segment-", "identity");
  private static final long MIB = 1 << 20;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final Random random = new Random(Long.getLong("random.seed", 1));
  private SmallCluster small;

  /**
   * What a node takes. Files of 16 MiB come and go, so two footprints are only ever similar.
   *
   * @param descriptors what they refer to, except for existing segments and value files, which a
   *     read leaves open
   */
  private record Footprint(long mebibytes, int files, List<String> descriptors) {
    boolean isBackAt(Footprint baseline) {
      return mebibytes <= baseline.mebibytes + 32
          && files <= baseline.files + 4
          && descriptors.size() <= baseline.descriptors.size();
    }
  }

  @Test
  void everyCycleEndsWhereTheFirstBegan() throws IOException {
    Instant end = Instant.now().plus(Duration.ofMinutes(Long.getLong("run.minutes", 30)));
    try (SmallCluster opened = new SmallCluster(directory, 256, 288, 384)) {
      small = opened;
      small.start();
      List<Footprint> baselines = baselines();
      for (int cycle = 0; cycle < 5 || Instant.now().isBefore(end); cycle++) {
        fillAndDelete(VALUE_BYTES[cycle % VALUE_BYTES.length]);
        damage(DAMAGED_FILES.get(cycle % DAMAGED_FILES.size()));
        awaitBaselines(baselines);
        if (cycle % 5 == 4) {
          small.killAndRestartAll();
        }
        small.cluster.nodes().forEach(small::assertHoldsExactlyWhatWasWritten);
        say("cycle " + (cycle + 1) + " passed; acknowledged writes: " + small.acknowledged());
      }
    }
  }

  private List<Footprint> baselines() {
    settle();
    List<Footprint> baselines = new ArrayList<>();
    small.cluster.nodes().forEach(node -> baselines.add(footprint(node)));
    say("baseline " + baselines);
    return baselines;
  }

  /**
   * Overwrites the lasting keys until the history holds nothing else. Only then does it checkpoint
   * twice, because a node keeps two checkpoints, and every file that either refers to.
   */
  private void settle() {
    for (int pass = 0; pass < 10; pass++) {
      writeLasting(500);
    }
    checkpointAll();
    // Without a new entry, a node has no new checkpoint to take.
    writeLasting(1);
    checkpointAll();
  }

  private void checkpointAll() {
    for (NodeProcess node : small.cluster.nodes()) {
      // The read waits until the node has applied every write.
      small.assertHoldsExactlyWhatWasWritten(node);
      small.checkpoint(node);
    }
  }

  private void writeLasting(int count) {
    eventually("the lasting keys are written")
        .atMost(SmallCluster.RECOVERY)
        .until(() -> small.write(i -> "keep/" + i, count, 8 << 10) == null);
  }

  private void fillAndDelete(int valueBytes) {
    Watch idle = small.client.watch(KeyRange.prefix("idle/"), WatchOptions.NOW);
    small.fill(i -> "fill/" + i, valueBytes);
    say("full with values of " + valueBytes + " bytes");
    NodeProcess killed = anyNode();
    killed.kill();
    killed.start();
    small.assertHoldsExactlyWhatWasWritten(small.cluster.awaitLeader());
    small.delete("fill/");
    small.awaitRecovery();
    idle.close();
    say("recovered from full disks");
  }

  private void damage(String kind) throws IOException {
    // A node whose disk has not filled up may still have all its values in segments.
    List<NodeProcess> owners =
        small.cluster.nodes().stream().filter(each -> !files(each, kind).isEmpty()).toList();
    assertThat(owners).as("nodes with %s*", kind).isNotEmpty();
    NodeProcess node = owners.get(random.nextInt(owners.size()));
    node.kill();
    List<File> files = files(node, kind).stream().filter(file -> file.length() > 0).toList();
    assertThat(files).as("%s* on %s", kind, node).isNotEmpty();
    File victim = files.get(random.nextInt(files.size()));
    try (RandomAccessFile file = new RandomAccessFile(victim, "rw")) {
      long offset = file.length();
      int original;
      do {
        // A segment ends in zeros, where a flip would damage no data.
        offset = random.nextLong(Math.max(1, offset));
        file.seek(offset);
        original = file.read();
      } while (original == 0 && offset > 0);
      file.seek(offset);
      file.write(original ^ 1);
      say("flipped a bit of " + victim.getName() + " at " + offset + " on " + node);
    }
    node.start();
    eventually(node + " responds or exits")
        .until(() -> !node.isRunning() || small.cluster.status(node) != null);
    if (!node.isRunning()) {
      assertThat(kind).as("%s", node.console()).isEqualTo("identity");
      assertThat(node.exitCode()).isEqualTo(11);
      say("exit code 11: starting it empty");
      delete(files(node, ""));
      node.start();
    }
    small.awaitRecovery();
    small.assertHoldsExactlyWhatWasWritten(node);
    delete(files(node, "damaged-"));
  }

  private void awaitBaselines(List<Footprint> baselines) {
    settle();
    List<Footprint> reached = new ArrayList<>();
    for (NodeProcess node : small.cluster.nodes()) {
      Footprint baseline = baselines.get(node.id() - 1);
      reached.add(
          eventually(node + " is back at " + baseline)
              .atMost(SmallCluster.RECOVERY)
              .until(() -> footprint(node), now -> now.isBackAt(baseline)));
    }
    say("back at " + reached);
  }

  private static Footprint footprint(NodeProcess node) {
    File disk = node.dataDirectory().toFile();
    return new Footprint(
        (disk.getTotalSpace() - disk.getFreeSpace()) / MIB,
        files(node, "").size(),
        descriptors(node));
  }

  private static List<String> descriptors(NodeProcess node) {
    List<Path> open = new ArrayList<>();
    for (File link : new File("/proc/" + node.pid() + "/fd").listFiles()) {
      try {
        open.add(Files.readSymbolicLink(link.toPath()));
      } catch (IOException closedMeanwhile) {
        // It is no longer open.
      }
    }
    // The writer and the readers each open a segment.
    Stream.of("values-", "segment-", "segment-")
        .flatMap(prefix -> files(node, prefix).stream())
        .forEach(file -> open.remove(file.toPath()));
    return open.stream()
        .map(path -> path.getFileName().toString().replaceAll(":\\[\\d+]", ""))
        .sorted()
        .toList();
  }

  private static List<File> files(NodeProcess node, String prefix) {
    return Stream.of(node.dataDirectory().toFile().listFiles())
        .filter(file -> !file.isDirectory() && file.getName().startsWith(prefix))
        .sorted()
        .toList();
  }

  private static void delete(List<File> files) throws IOException {
    for (File file : files) {
      Files.delete(file.toPath());
    }
  }

  private NodeProcess anyNode() {
    return small.cluster.node(1 + random.nextInt(3));
  }

  private static void say(String line) {
    System.out.println(Instant.now() + " " + line);
  }
}
