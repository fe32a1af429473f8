package raftkv.simulation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import raftkv.ports.FormatLevel;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.client.BackupDownload;
import raftkv.simulation.client.Watcher;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.Compact;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.TxnStep;
import raftkv.storage.values.ValueNames;

/**
 * The scenario {@code --recovery}: a few random episodes, each of which drives the cluster into a
 * state that only its {@link Operator} can end. Random faults hardly ever reach these states.
 * Watches, leases and backups are in use throughout. Sizes are in segments, which stand for 16 MiB.
 */
final class RecoveryEpisodes {
  /** A disk that is larger than this is not filled. */
  private static final int FILLED_SEGMENTS = 72;

  private static final int[] DISK_SEGMENTS = {16, 16, 16, 24, 32, 32, 68, 68, 256};

  /** More entries than a node would remember state hashes for, if it kept a fixed number. */
  private static final int MANY_ENTRIES = 4_400;

  /** Twice the number at which value files are merged, and some that are about to be deleted. */
  private static final int MAX_SMALL_FILES = 24;

  private static final String HOT_KEY = "hot";

  private final SimWorld world;
  private final RandomGenerator random;
  private final Load load;
  private final Operator operator;
  private final DamageEpisodes damage;
  private final int segmentBytes;
  private int keys;
  private long leases;

  RecoveryEpisodes(SimWorld world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.load = new Load(world, random);
    this.operator = new Operator(world, load);
    this.damage = new DamageEpisodes(world, random, load, operator);
    this.segmentBytes = world.tuning().segmentBytes();
  }

  void run() {
    sizeDisks();
    world.nodes().forEach(world::start);
    RecoveryPhase.await(
        world,
        20 * Timeline.SECOND,
        "the cluster does not reach the newest level",
        () -> world.nodes().stream().allMatch(node -> node.level() == FormatLevel.NEWEST.number()));
    startWatchers();
    for (int left = draw(1, 3); left > 0 && !operator.hasRestored(); left--) {
      playIncident(this::playEpisode, left == 1);
    }
    if (!operator.hasRestored() && oneIn(2)) {
      playIncident(oneIn(2) ? this::fillAndDeleteOneByOne : damage::damageValueInLog, true);
    } else if (!operator.hasRestored() && oneIn(2)) {
      playIncident(this::fillAndDeleteInBatches, true);
    } else if (!operator.hasRestored()) {
      playIncident(this::fillHalfAndDeleteHalf, true);
    }
  }

  private void playIncident(Supplier<Harm> episode, boolean checksPromise) {
    operator.beginIncident();
    useLeasesAndBackups();
    operator.recover(episode.get());
    if (operator.hasRestored()) {
      return;
    }
    expectSteadyWrites();
    if (checksPromise || oneIn(3)) {
      RecoveryPromise promise = new RecoveryPromise(world, random);
      promise.check();
      promise.expectPackedValues();
    }
    world.machines().stream()
        .filter(node -> !world.isInUse(node))
        .forEach(node -> world.switchOn(node, node.launch()));
    world.runFor(Timeline.MILLI);
    operator.recover(Harm.NONE);
  }

  /** The disks are all equal, all random, or all large but one. */
  private void sizeDisks() {
    int layout = draw(0, 2);
    int common = oneOf(DISK_SEGMENTS);
    SimNode small = anyNode();
    List<Integer> sizes = new ArrayList<>();
    for (SimNode node : world.nodes()) {
      int segments =
          switch (layout) {
            case 0 -> common;
            case 1 -> oneOf(DISK_SEGMENTS);
            default -> node.equals(small) ? oneOf(16, 32) : oneOf(68, 256);
          };
      node.disk().resize((long) segments * segmentBytes);
      sizes.add(segments);
    }
    world.note("disks of " + sizes + " segments");
  }

  private void startWatchers() {
    Watcher.Servers servers = new Watcher.Servers(world.timeline(), random, world.machines());
    for (String prefix : List.of("idle/", "idle/", "lease/", Operator.prefix(0))) {
      if (oneIn(2)) {
        KeyRange range = KeyRange.prefix(Load.key(prefix));
        new Watcher(range, servers, random, world.checker(), world.eventCounts()).start();
      }
    }
  }

  private void useLeasesAndBackups() {
    if (oneIn(2)) {
      long lease = ++leases;
      load.write(new GrantLease(null, lease, oneOf(5, 20, 600) * 1_000L));
      Put put = load.put("lease/" + lease, oneOf(8, 600));
      load.write(
          Load.txn(
              new TxnStep.Store(
                  put.key(), put.value(), false, TxnStep.LeaseChange.ATTACH, lease, false)));
    }
    if (oneIn(3)) {
      SimNode node = anyNode();
      long pauseNanos = draw(0, 20) * Timeline.SECOND;
      world
          .timeline()
          .after(
              draw(0, 2_000) * Timeline.MILLI,
              () -> {
                if (node.isServing()) {
                  new BackupDownload(world.timeline(), node, pauseNanos);
                }
              });
    }
  }

  private Harm playEpisode() {
    int kind = draw(0, 9);
    if (kind >= 6) {
      return damage.play();
    }
    if (oneIn(12)) {
      addColdValues();
    } else if (kind >= 4 || world.nodes().size() < 3) {
      fillAndDelete();
    } else if (kind >= 2) {
      lagFollower();
    } else {
      wipeFollower();
    }
    if (oneIn(4)) {
      crashSomeNodes();
    }
    return Harm.NONE;
  }

  /** Consecutive keys have different prefixes, so a deleted prefix is scattered over all files. */
  private void fillAndDelete() {
    int valueBytes = oneOf(400, 600, 2 << 10, segmentBytes / 16);
    episode(EventCounts.Kind.FILLED, "fills the disks with values of " + valueBytes + " bytes");
    addKeys(valueBytes, FILLED_SEGMENTS);
    if (oneIn(4)) {
      crashSomeNodes();
      world.nodes().stream().filter(node -> !node.isUp()).forEach(world::start);
    }
    if (oneIn(2)) {
      operator.deleteKeys(List.of("data/"));
    } else {
      operator.deleteSomeKeys();
    }
  }

  /** The answer to each delete has the old value, of 1.4 MB, and no client acknowledges it. */
  private Harm fillAndDeleteOneByOne() {
    int valueBytes = segmentBytes / 12;
    episode(EventCounts.Kind.FILLED, "fills the disks, and deletes keys one by one");
    addKeys(valueBytes, FILLED_SEGMENTS);
    operator.deleteOneByOne(oneOf(26, 72), oneIn(3));
    if (oneIn(4)) {
      crashSomeNodes();
      world.nodes().stream().filter(node -> !node.isUp()).forEach(world::start);
    }
    operator.deleteKeys(List.of("data/"));
    return Harm.NONE;
  }

  /** With long keys, the deletes need as much log as the puts did. */
  private Harm fillAndDeleteInBatches() {
    episode(EventCounts.Kind.FILLED, "fills the disks with long keys");
    String suffix = "k".repeat(1_000);
    load.write(
        FILLED_SEGMENTS / 3 * segmentBytes / suffix.length(),
        suffix.length(),
        number -> load.put(Operator.prefix(keys) + keys++ + suffix, 0));
    operator.deleteInBatches(oneOf(1, 8));
    return Harm.NONE;
  }

  /** No write follows the deletes, so no checkpoint is due, and nodes must pack on their own. */
  private Harm fillHalfAndDeleteHalf() {
    episode(EventCounts.Kind.FILLED, "fills half of the smallest disk, and deletes half of that");
    operator.deleteKeys(List.of("data/"));
    long segments = smallestDisk().disk().capacityBytes() / segmentBytes;
    addKeys(2 << 10, (int) Math.min(segments, FILLED_SEGMENTS) / 2);
    world.nodes().forEach(world::askForSnapshot);
    world.runFor(Timeline.SECOND);
    operator.deleteKeys(
        IntStream.range(0, Operator.PREFIXES / 2).mapToObj(Operator::prefix).toList());
    compactHistory();
    new RecoveryPromise(world, random).expectPackedValues();
    // This may have deleted less than the manual asks for when a disk is full.
    operator.beginIncident();
    return Harm.NONE;
  }

  private void compactHistory() {
    load.write(new Compact(null, world.checker().committed().reference().newestChange()));
  }

  private void addKeys(int valueBytes, int segments) {
    load.write(
        segments * segmentBytes / valueBytes,
        valueBytes,
        number -> load.put(Operator.prefix(37 * keys) + keys++, valueBytes));
  }

  /** The follower misses about as much as its disk holds, although little data is live. */
  private void lagFollower() {
    SimNode node = smallestDisk();
    long bytes = Math.min(node.disk().capacityBytes(), 24L * segmentBytes) * draw(80, 110) / 100;
    episode(EventCounts.Kind.LAGGED, "node " + node.id() + " misses " + bytes + " bytes");
    world.nodes().forEach(world::askForSnapshot);
    world.runFor(Timeline.SECOND);
    world.end(node, SimNode.End.KILLED);
    if (load.overwrite(HOT_KEY, segmentBytes / 16, bytes) && !oneIn(3)) {
      load.write(MANY_ENTRIES, 0, number -> load.put("n", 1));
    }
  }

  /** Each put that keeps a value adds its size to a snapshot, but not to the disk. */
  private void wipeFollower() {
    SimNode node = smallestDisk();
    int puts = oneOf(0, 300, 600, 600);
    episode(
        EventCounts.Kind.WIPED_VOLUME, "node " + node.id() + " is wiped after " + puts + " puts");
    addKeys(600, draw(0, 2));
    if (load.write(load.put(HOT_KEY, segmentBytes / 16))) {
      TxnStep keep =
          new TxnStep.Store(
              Load.key(HOT_KEY),
              KvValue.bytes(new byte[0]),
              true,
              TxnStep.LeaseChange.NONE,
              0,
              false);
      load.write(puts, 0, number -> Load.txn(keep));
    }
    damage.dropLog();
    world.end(node, SimNode.End.POWER_CUT);
    node.wipe();
  }

  /** Each checkpoint moves one cold value out of a segment that a hot key has filled. */
  private void addColdValues() {
    episode(EventCounts.Kind.COLD_VALUES, "adds cold values beside a hot key");
    for (int round = 0; round < 2 * MAX_SMALL_FILES; round++) {
      load.write(load.put(Operator.prefix(keys) + keys++, 600));
      if (!load.overwrite(HOT_KEY, segmentBytes / 16, segmentBytes)) {
        return;
      }
      compactHistory();
      world.nodes().forEach(world::askForSnapshot);
      world.runFor(100 * Timeline.MILLI);
    }
    for (SimNode node : world.nodes()) {
      SimDisk disk = node.disk();
      long small =
          disk.names().stream()
              .filter(name -> ValueNames.idOf(name) > 0)
              .filter(name -> disk.file(name).contents().remaining() < segmentBytes / 4)
              .count();
      if (small > MAX_SMALL_FILES) {
        throw RecoveryPromise.violated(
            world, "node " + node.id() + " keeps " + small + " small files");
      }
    }
  }

  private void crashSomeNodes() {
    for (SimNode node : world.nodes()) {
      if (node.isUp() && !oneIn(3)) {
        world.note("node " + node.id() + " crashes");
        world.end(node, oneIn(2) ? SimNode.End.KILLED : SimNode.End.POWER_CUT);
      }
    }
  }

  /** A cluster that accepts one write may still be unable to reuse its disk. */
  private void expectSteadyWrites() {
    int valueBytes = oneOf(400, 2 << 10);
    world.note("overwrites one key with values of " + valueBytes + " bytes");
    int stalls = 0;
    for (int left = draw(1, 6); left > 0; ) {
      if (load.overwrite(HOT_KEY, valueBytes, segmentBytes)) {
        left--;
      } else if (++stalls < 4) {
        world.nodes().forEach(operator::freeSpace);
      } else if (operator.enlargeSmallDisks()) {
        operator.recover(Harm.NONE);
      } else {
        throw RecoveryPromise.violated(world, "overwrites fail with " + load.lastFailure());
      }
    }
    operator.recover(Harm.NONE);
  }

  private void episode(EventCounts.Kind kind, String what) {
    world.eventCounts().count(kind);
    world.note("episode: " + what);
  }

  private SimNode smallestDisk() {
    return Collections.min(
        world.nodes(), Comparator.comparingLong(node -> node.disk().capacityBytes()));
  }

  private SimNode anyNode() {
    return world.nodes().get(draw(0, world.nodes().size() - 1));
  }

  private int oneOf(int... choices) {
    return choices[draw(0, choices.length - 1)];
  }

  private boolean oneIn(int times) {
    return draw(1, times) == 1;
  }

  private int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }
}
