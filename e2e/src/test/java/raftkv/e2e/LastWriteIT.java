package raftkv.e2e;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;

/**
 * A damaged last write is never dropped, and a torn one never needs a repair (safety rule 6.1).
 * {@code -Dkills} sets the number of crashes under load.
 */
@Tag("long")
class LastWriteIT {
  private static final int KILLS = Integer.getInteger("kills", 3);
  private static final int[] VALUE_BYTES = {8, 100, 600, 5_000, 70_000, 1_000_000};
  private static final int WRITERS = 12;
  private static final int PAGE = 4096;
  private static final int SECTOR = 512;
  private static final String LAST = "the last value";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  /** The number of the last acknowledged write of each writer. */
  private final AtomicLongArray acknowledged = new AtomicLongArray(WRITERS);

  private final AtomicLong writes = new AtomicLong();

  @Test
  void aSingleNodeRefusesToStartUntilItIsSalvaged() throws IOException {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      writeAndKill(cluster);
      damageLastWrite(node);
      String data = node.dataDirectory().toString();

      node.start();

      assertThat(node.exitCode()).isEqualTo(12);
      node.awaitLine("the last write may have been acknowledged");
      assertThat(tool("verify", data).exitCode()).isEqualTo(12);
      assertThat(tool("wal-dump", data).exitCode()).isEqualTo(12);
      String old = Files.move(node.dataDirectory(), directory.resolve("old")).toString();
      Program salvage =
          tool(
              "restore",
              old,
              "--skip-damaged",
              "--uncommitted",
              "--id",
              "1",
              "--members",
              "1",
              "--data-dir",
              data);
      assertThat(salvage.err()).contains("located a flipped bit");
      assertServesLastValue(cluster);
    }
  }

  @Test
  void aMemberHealsFromItsPeersAfterAllHaveCrashed() throws IOException {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PATIENT_ELECTIONS)) {
      writeAndKill(cluster);
      damageLastWrite(cluster.node(2));

      assertServesLastValue(cluster);

      cluster.node(2).awaitLog("the log is whole again");
    }
  }

  @Test
  void aSingleNodeThatIsKilledUnderLoadRestartsWithEveryAcknowledgedWrite() {
    SplittableRandom random = new SplittableRandom(Long.getLong("random.seed", 1));
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      int torn = 0;
      for (int kills = 0; kills <= KILLS; kills++) {
        node.start();
        cluster.awaitHealthy();
        assertThat(node.console()).noneMatch(line -> line.matches(".*(damaged|corrupt).*"));
        torn += node.console().stream().anyMatch(line -> line.contains("torn tail")) ? 1 : 0;
        try (KvClient client = cluster.connect(PATIENCE)) {
          assertNothingIsLost(client);
          long target = writes.get() + WRITERS + random.nextInt(150);
          for (int writer = 0; writer < WRITERS; writer++) {
            keepWriting(client, writer);
          }
          eventually("the writes").until(() -> writes.get() >= target);
          node.kill();
        }
      }
      System.out.println(KILLS + " kills, " + torn + " torn tails, " + writes + " writes");
    }
  }

  /** Ends when the client is closed. */
  private void keepWriting(KvClient client, int writer) {
    long number = acknowledged.get(writer) + 1;
    CompletableFuture<?> _ =
        client
            .async()
            .put("key" + writer, KvValue.of(value(writer, number)))
            .thenRun(() -> {
              acknowledged.set(writer, number);
              writes.incrementAndGet();
              keepWriting(client, writer);
            });
  }

  private void assertNothingIsLost(KvClient client) {
    for (int writer = 0; writer < WRITERS; writer++) {
      if (acknowledged.get(writer) > 0) {
        byte[] found = Objects.requireNonNull(client.get("key" + writer).entry()).value().toBytes();
        long number = ByteBuffer.wrap(found).getLong();
        assertThat(number - acknowledged.get(writer)).as("writer %d", writer).isBetween(0L, 1L);
        assertThat(Arrays.equals(found, value(writer, number))).as("writer %d", writer).isTrue();
      }
    }
  }

  /** The number, followed by zeros for one half of the writers, and by noise for the other. */
  private static byte[] value(int writer, long number) {
    byte[] value = new byte[VALUE_BYTES[writer / 2]];
    if (writer % 2 == 1) {
      new SplittableRandom(number).nextBytes(value);
    }
    return ByteBuffer.wrap(value).putLong(number).array();
  }

  private static void writeAndKill(Cluster cluster) {
    cluster.startAll();
    cluster.awaitHealthy();
    try (KvClient client = cluster.connect(PATIENCE)) {
      client.put("key", "an older value");
      long index = client.put("key", LAST).modIndex();
      cluster.nodes().forEach(node -> cluster.hashAt(node, index));
      cluster.nodes().forEach(NodeProcess::kill);
    }
  }

  /** Also removes the later records, as if the kill had come within 20 ms of the write. */
  private static void damageLastWrite(NodeProcess node) throws IOException {
    Path segment = node.dataDirectory().resolve("segment-0000000001.wal");
    byte[] bytes = Files.readAllBytes(segment);
    int at = new String(bytes, ISO_8859_1).indexOf(LAST);
    assertThat(at).isGreaterThan(PAGE);
    bytes[at] ^= 1;
    Arrays.fill(bytes, (at / SECTOR + 1) * SECTOR, bytes.length, (byte) 0);
    Files.write(segment, bytes);
  }

  private static void assertServesLastValue(Cluster cluster) {
    cluster.startAll();
    try (KvClient client = Cluster.connectTo(cluster.awaitLeader())) {
      assertThat(String.valueOf(client.get("key").entry())).contains(LAST);
    }
  }

  private Program tool(String... arguments) {
    List<String> command = new ArrayList<>(List.of(Installation.launcher("kv-server").toString()));
    command.addAll(List.of(arguments));
    return Program.run(directory, Map.of("KV_HEAP", "256m"), PATIENCE, command);
  }
}
