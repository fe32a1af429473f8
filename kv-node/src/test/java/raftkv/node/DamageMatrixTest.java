package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.node.contract.WriteRequest;
import raftkv.node.recovery.LogRestoration;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;

/**
 * The matrix of "Protocol-Aware Recovery" (FAST'18): four committed entries of two terms on three
 * nodes, each copy intact or damaged, which gives 4,096 cases. If every entry has an intact copy
 * (7^4 = 2,401 cases), all entries are recovered and the cluster serves. Otherwise no node serves,
 * and nothing is changed.
 */
final class DamageMatrixTest {
  private static final int SECTOR = 512;
  private static final int PAGE = 4096;
  private static final int MARKER_KIND = 2;
  private static final int ENTRIES = 4;
  private static final int NODES = 3;
  private static final List<String> COMMANDS =
      List.of("a=value1", "b=value2", "c=value3", "d=value4");
  private static final List<String> ALL =
      List.of("a=value1", "b=value2", "c=value3", "d=value4", "e=value5");

  /** The files of each node after it was switched off. */
  private static final List<Map<String, byte[]>> DISKS = new ArrayList<>();

  /** The offset of each entry in the segment of each node. */
  private static final int[][] OFFSETS = new int[NODES][ENTRIES];

  /** Of the cases in which no majority is left, one in 37 is run. */
  private static final int REFUSED_STEP = 37;

  private enum Damage {
    /** One byte of the entry. */
    ENTRY,
    /** The sector with the entry and the header before it. */
    SECTOR,
    /** The same sector, and both copies of the marker after the last entry. */
    SECTOR_AND_MARKER
  }

  @BeforeAll
  static void writeFourEntriesToThreeNodes() throws Exception {
    FixedCluster cluster = new FixedCluster(NODES, 1);
    cluster.startAll();
    for (int entry = 0; entry < ENTRIES; entry++) {
      if (entry == ENTRIES / 2) {
        elect(cluster);
      }
      assertThat(serves(cluster, COMMANDS.get(entry), 5_000)).isTrue();
    }
    cluster.time.pass(500 * VirtualTime.MILLI);
    for (KvNode node : cluster.running()) {
      node.kill();
      Map<String, byte[]> files = new TreeMap<>();
      for (String name : node.disk.list()) {
        files.put(name, node.disk.contents(name));
      }
      DISKS.add(files);
      for (int entry = 0; entry < ENTRIES; entry++) {
        int offset = offsetOf(files, entry);
        assertThat(offset).as("each entry has its own sector").isPositive();
        OFFSETS[node.id.value() - 1][entry] = offset;
      }
    }
  }

  /** Elects another leader, so that the four entries have two terms. */
  private static void elect(FixedCluster cluster) {
    KvNode old =
        cluster.running().stream().filter(DamageMatrixTest::isLeading).findFirst().orElseThrow();
    long term = old.status().raft().term();
    old.kill();
    old.start();
    assertThat(passUntil(cluster, () -> hasLeaderBehind(cluster, term), 5_000)).isTrue();
    cluster.time.pass(500 * VirtualTime.MILLI);
  }

  private static boolean hasLeaderBehind(FixedCluster cluster, long term) {
    return cluster.running().stream()
        .anyMatch(node -> isLeading(node) && node.status().raft().term() > term);
  }

  /** Runs one of 67 cases. */
  @Test
  void recoversIfEveryEntryHasAnIntactCopy() {
    for (int bits = 0; bits < 1 << (ENTRIES * NODES); bits += 67) {
      check(bits, Damage.ENTRY, isPossible(bits));
    }
  }

  @Tag("long")
  @Tag("release")
  @Test
  void recoversOnlyIfEveryEntryHasAnIntactCopy() {
    int recovered = 0;
    int refused = 0;
    for (int bits = 0; bits < 1 << (ENTRIES * NODES); bits++) {
      boolean possible = isPossible(bits);
      check(bits, Damage.ENTRY, possible);
      if (bits % 7 == 0) {
        check(bits, Damage.SECTOR, possible);
      }
      recovered += possible ? 1 : 0;
      refused += possible ? 0 : 1;
    }
    assertThat(recovered).isEqualTo(2_401);
    assertThat(refused).isEqualTo(4_096 - 2_401);
  }

  /**
   * If the marker is lost too, the node's last durable data is not known, and the node begins anew.
   * The other two nodes admit one such node again. If there are two of them, no majority is left.
   */
  @Tag("long")
  @Test
  void beginsAnewIfTheMarkerIsDamagedToo() {
    int anew = 0;
    for (int bits = 1; bits < 1 << (ENTRIES * NODES); bits++) {
      long damaged = damagedNodes(bits);
      if (damaged == 1 || bits % REFUSED_STEP == 0) {
        checkAnew(bits, damaged == 1);
        anew++;
      }
    }
    assertThat(anew).isGreaterThan(100);
  }

  private static long damagedNodes(int bits) {
    long damaged = 0;
    for (int node = 0; node < NODES; node++) {
      damaged += ((bits >>> (node * ENTRIES)) & ((1 << ENTRIES) - 1)) == 0 ? 0 : 1;
    }
    return damaged;
  }

  private static void checkAnew(int bits, boolean serves) {
    String what = "case " + Integer.toBinaryString(bits) + ", markers too";
    FixedCluster cluster = started(bits, Damage.SECTOR_AND_MARKER);
    assertThat(serves(cluster, "e=value5", serves ? 10_000 : 2_000)).as(what).isEqualTo(serves);
    passUntil(
        cluster,
        () -> serves && cluster.running().stream().allMatch(DamageMatrixTest::isBack),
        5_000);
    for (KvNode node : cluster.running()) {
      boolean damaged = ((bits >>> ((node.id.value() - 1) * ENTRIES)) & ((1 << ENTRIES) - 1)) != 0;
      assertThat(node.probe.repairs).as(what).hasSize(damaged ? 1 : 0);
      assertThat(node.probe.repairs)
          .as(what)
          .allMatch(LogRestoration.Result.Anew.class::isInstance);
      if (serves) {
        assertThat(counts(node)).as(what).isTrue();
        assertThat(node.commands()).as(what).isEqualTo(ALL);
      } else {
        List<String> known = node.commands();
        assertThat(known).as(what).isEqualTo(COMMANDS.subList(0, known.size()));
      }
    }
  }

  private static boolean isBack(KvNode node) {
    return counts(node) && node.commands().size() == ALL.size();
  }

  private static boolean isPossible(int bits) {
    for (int entry = 0; entry < ENTRIES; entry++) {
      boolean intact = false;
      for (int node = 0; node < NODES; node++) {
        intact |= !isDamaged(bits, node, entry);
      }
      if (!intact) {
        return false;
      }
    }
    return true;
  }

  private static boolean isDamaged(int bits, int node, int entry) {
    return ((bits >>> (node * ENTRIES + entry)) & 1) == 1;
  }

  private static void check(int bits, Damage damage, boolean possible) {
    String what = "case " + Integer.toBinaryString(bits) + ", " + damage;
    FixedCluster cluster = started(bits, damage);
    if (possible) {
      assertThat(serves(cluster, "e=value5", 10_000)).as(what).isTrue();
      passUntil(
          cluster,
          () -> cluster.running().stream().allMatch(node -> node.commands().size() == 5),
          5_000);
      for (KvNode node : cluster.running()) {
        assertThat(node.commands()).as(what).isEqualTo(ALL);
        assertThat(node.probe.repairs)
            .as(what)
            .allMatch(LogRestoration.Result.Healed.class::isInstance);
      }
    } else {
      cluster.time.pass(3_000 * VirtualTime.MILLI);
      for (KvNode node : cluster.running()) {
        assertThat(node.isRepairingLog()).as(what).isTrue();
        assertThat(node.status().condition().text()).as(what).startsWith("recovering: entries ");
        assertThat(writes(cluster, node, "x=0")).as(what).isFalse();
        assertThat(node.disk.trace())
            .as(what)
            .noneMatch(call -> call.startsWith("write") && !call.contains(".fetched"));
      }
    }
  }

  private static FixedCluster started(int bits, Damage damage) {
    FixedCluster cluster = new FixedCluster(NODES, 2 + bits);
    for (int node = 0; node < NODES; node++) {
      cluster.node(node + 1).disk = disk(bits, node, damage);
    }
    cluster.startAll();
    return cluster;
  }

  private static MemoryDisk disk(int bits, int node, Damage damage) {
    MemoryDisk disk = new MemoryDisk();
    Map<String, byte[]> files = DISKS.get(node);
    files.forEach((name, contents) -> disk.damage(name, contents.clone()));
    byte[] segment = segment(files).clone();
    for (int entry = 0; entry < ENTRIES; entry++) {
      if (isDamaged(bits, node, entry)) {
        int at = OFFSETS[node][entry];
        if (damage == Damage.ENTRY) {
          segment[at] ^= 1;
        } else {
          Arrays.fill(segment, at / SECTOR * SECTOR, at / SECTOR * SECTOR + SECTOR, (byte) 0);
        }
      }
    }
    if (damage == Damage.SECTOR_AND_MARKER
        && ((bits >>> (node * ENTRIES)) & ((1 << ENTRIES) - 1)) != 0) {
      damageLastMarker(segment);
    }
    disk.damage("segment-0000000001.wal", segment);
    return disk.crash(PowerCutOutcome.none());
  }

  private static void damageLastMarker(byte[] segment) {
    int marker = -1;
    for (int at = PAGE; at + PAGE < segment.length; at += PAGE) {
      boolean here = segment[at] == 'R' && segment[at + 6] == MARKER_KIND;
      marker = here && segment[at + PAGE] == 'R' ? at : marker;
    }
    segment[marker + 100] ^= 1;
    segment[marker + PAGE + 100] ^= 1;
  }

  private static byte[] segment(Map<String, byte[]> files) {
    return files.getOrDefault("segment-0000000001.wal", new byte[0]);
  }

  /** The offset of the command's value. */
  private static int offsetOf(Map<String, byte[]> files, int entry) {
    return new String(segment(files), StandardCharsets.ISO_8859_1)
        .indexOf(COMMANDS.get(entry).substring(2));
  }

  private static boolean passUntil(FixedCluster cluster, BooleanSupplier holds, long millis) {
    for (long passed = 0; passed < millis && !holds.getAsBoolean(); passed += 25) {
      cluster.pass(25);
    }
    return holds.getAsBoolean();
  }

  /** Whether a write is committed within the given time. */
  private static boolean serves(FixedCluster cluster, String command, long millis) {
    return passUntil(
            cluster, () -> cluster.running().stream().anyMatch(DamageMatrixTest::isLeading), millis)
        && writes(cluster, cluster.leaderNow(), command);
  }

  private static boolean writes(FixedCluster cluster, KvNode node, String command) {
    return cluster.await(node.write(command, false, WriteRequest.Routing.ANY, 5_000)).isDone();
  }

  private static boolean counts(KvNode node) {
    return !node.isRepairingLog() && node.status().raft().counts();
  }

  private static boolean isLeading(KvNode node) {
    return !node.isRepairingLog()
        && node.id.equals(node.status().raft().leader())
        && node.status().condition().isHealthy();
  }
}
