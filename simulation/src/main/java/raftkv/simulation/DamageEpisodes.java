package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import raftkv.node.contract.NodeStatus;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.disk.BitRot;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.values.DiskValues;
import raftkv.state.model.Compact;
import raftkv.state.model.Delete;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileFenceStore;
import raftkv.storage.values.ValueNames;
import raftkv.values.ValueHandle;

/**
 * The {@link RecoveryEpisodes} that damage files. Each begins with a healthy cluster, and returns
 * the {@link Harm} that the damage may do.
 */
final class DamageEpisodes {
  private static final int KEYS = 25;

  /** The time that a node gets to act on damage that it has found. */
  private static final long REACTION_NANOS = 5 * Timeline.SECOND;

  /** The scrub rests for a minute between two passes. */
  private static final long SCRUB_NANOS = 80 * Timeline.SECOND;

  private final SimWorld world;
  private final RandomGenerator random;
  private final Load load;
  private final Operator operator;

  /** How a running node gets the chance to find its damage. */
  private enum Discovery {
    NONE,
    READ,
    BACKUP,
    SCRUB
  }

  DamageEpisodes(SimWorld world, RandomGenerator random, Load load, Operator operator) {
    this.world = world;
    this.random = random;
    this.load = load;
    this.operator = operator;
  }

  Harm play() {
    int valueBytes = world.tuning().segmentBytes() / 16;
    SimNode node = oneOf(world.nodes());
    boolean written = load.write(KEYS, valueBytes, number -> load.put(key(number), valueBytes));
    int kind = draw(0, 11);
    if (written && (kind >= 8 || kind == 2 || oneIn(2))) {
      dropLog();
    }
    operator.recover(Harm.NONE);
    world.runFor(Timeline.SECOND);
    boolean spare = world.nodes().size() >= 3;
    return switch (written ? kind : 0) {
      case 0 -> damageLog(node);
      case 1 -> spare && oneIn(2) ? damageFence(node) : damageIdentity(node);
      case 2, 3 -> damageCheckpoint(node);
      case 8 -> loseValueFile(node);
      case 9, 10 -> spare ? damageDeletedValue(node) : damageValue(world.nodes());
      default -> damageValue(oneIn(2) ? world.nodes() : List.of(node));
    };
  }

  /**
   * Every node finds a damaged value that its next start would have to replay (safety rule 6.11).
   */
  Harm damageValueInLog() {
    int valueBytes = world.tuning().segmentBytes() / 16;
    // The later values push the first out of the cache.
    boolean written = load.write(KEYS, valueBytes, number -> load.put(key(number), valueBytes));
    operator.recover(Harm.NONE);
    world.runFor(Timeline.SECOND);
    return written ? damageValue(world.nodes(), key(0), Discovery.READ) : Harm.NONE;
  }

  private static String key(int number) {
    return "data/0/victim-" + number;
  }

  /** Writes and checkpoints until the values so far have left the log. */
  void dropLog() {
    for (int round = 0; round < 3; round++) {
      load.overwrite("filler", 2 << 10, world.tuning().segmentBytes() * 5L / 4);
      world.nodes().forEach(world::askForSnapshot);
      world.runFor(500 * Timeline.MILLI);
    }
  }

  private Harm damageValue(List<SimNode> nodes) {
    return damageValue(nodes, key(draw(0, KEYS - 1)), oneOf(List.of(Discovery.values())));
  }

  private Harm damageValue(List<SimNode> nodes, String key, Discovery discovery) {
    episode(EventCounts.Kind.VALUE_ROT, key + " on " + nodes.size() + " nodes, " + discovery);
    Copies copies = new Copies();
    nodes.forEach(node -> flipValue(node, key));
    SortedSet<String> lost = copies.lostKeys();
    discover(nodes, discovery, key);
    // A node cannot replay a damaged entry, and cannot avoid that unless it has found the damage.
    long starting = world.nodes().stream().filter(node -> hasCheckpointOrKnows(node, key)).count();
    boolean replayable = starting > world.nodes().size() / 2;
    Harm harm =
        new Harm(lost.isEmpty() || replayable ? Harm.Cost.NO_RESTORE : Harm.Cost.RESTORE, lost);
    if (oneIn(3)) {
      operator.recover(harm);
    }
    nodes.forEach(this::restart);
    if (harm.cost() == Harm.Cost.NO_RESTORE && oneIn(2)) {
      world.note("deletes " + key + " and asks for its value");
      world.runFor(2 * Timeline.SECOND);
      load.writeAt(oneOf(world.nodes()), new Delete(null, Load.key(key)));
    }
    return harm;
  }

  private boolean hasCheckpointOrKnows(SimNode node, String key) {
    NodeStatus status = load.status(node);
    KvEntry entry = node.isServing() ? node.machine().get(Load.key(key)) : null;
    return status != null
        && entry != null
        && (status.snapshots().lastIndex() >= entry.modIndex() || status.values().damaged() > 0);
  }

  /** Returns the checksum of the intact value. */
  private int flipValue(SimNode node, String key) {
    KvEntry entry = node.machine().get(Load.key(key));
    ValueHandle value = entry == null ? null : entry.handle();
    String name =
        value == null ? null : node.values().files().names().get(DiskValues.fileOf(value));
    if (value != null && name != null) {
      flip(node, name, DiskValues.offsetOf(value) + draw(0, value.length() - 1));
    }
    return value == null ? 0 : value.checksum();
  }

  private void discover(List<SimNode> nodes, Discovery discovery, String key) {
    switch (discovery) {
      case READ -> nodes.forEach(node -> load.readAt(node, key));
      case BACKUP -> nodes.forEach(operator::backUp);
      case SCRUB -> world.runFor(SCRUB_NANOS);
      case NONE -> {
        return;
      }
    }
    world.runFor(REACTION_NANOS);
  }

  /** The follower must replay a delete of a value that the others keep only in a checkpoint. */
  private Harm damageDeletedValue(SimNode node) {
    String key = key(draw(0, KEYS - 1));
    episode(
        EventCounts.Kind.VALUE_ROT, key + " on node " + node.id() + ", which misses its delete");
    int checksum = flipValue(node, key);
    world.end(node, SimNode.End.KILLED);
    if (load.write(new Delete(null, Load.key(key))) && load.write(load.put("n", 1))) {
      load.write(new Compact(null, world.checker().committed().reference().newestChange()));
    }
    world.runFor(Timeline.SECOND);
    List<SimNode> others = new ArrayList<>(world.nodes());
    others.remove(node);
    // A member that stays down is tolerable only if the others can still reach the value.
    boolean retained = others.stream().allMatch(other -> other.values().isInCheckpoint(checksum));
    for (int left = retained ? others.size() / 2 : 0; left > 0; left--) {
      SimNode down = others.remove(draw(0, others.size() - 1));
      world.note("node " + down.id() + " stays down");
      world.switchOff(down);
    }
    return Harm.NONE;
  }

  private Harm damageCheckpoint(SimNode node) {
    Discovery discovery = oneOf(List.of(Discovery.NONE, Discovery.BACKUP, Discovery.SCRUB));
    boolean lost = discovery == Discovery.NONE && oneIn(2);
    episode(EventCounts.Kind.CHECKPOINT_ROT, "checkpoint of node " + node.id() + ", " + discovery);
    operator.backUp(node);
    List<String> checkpoints = node.values().files().checkpoints();
    String name = checkpoints.getLast();
    (oneIn(2) ? checkpoints : List.of(name)).forEach(each -> flipAnywhere(node, each));
    discover(List.of(node), discovery, "");
    world.end(node, SimNode.End.KILLED);
    if (lost) {
      node.disk().lose(name);
    }
    boolean onlyCopy = discovery == Discovery.NONE && world.nodes().size() == 1;
    Harm.Cost cost = lost ? Harm.Cost.WRITES : Harm.Cost.RESTORE;
    return onlyCopy ? new Harm(cost, new TreeSet<>()) : Harm.NONE;
  }

  private Harm damageLog(SimNode node) {
    episode(EventCounts.Kind.DAMAGE, "WAL of node " + node.id());
    if (world.nodes().size() == 1) {
      operator.backUp(node);
    }
    Copies copies = new Copies();
    world.damage(node);
    return new Harm(
        world.nodes().size() == 1 ? Harm.Cost.WRITES : costOfLostVote(), copies.lostKeys());
  }

  private Harm loseValueFile(SimNode node) {
    episode(EventCounts.Kind.LOST_VALUE_FILE, "a value file of node " + node.id());
    Copies copies = new Copies();
    world.end(node, SimNode.End.KILLED);
    List<String> files = node.disk().names().stream().filter(n -> ValueNames.idOf(n) > 0).toList();
    if (!files.isEmpty()) {
      String name = oneOf(files);
      node.values().lost(ValueNames.idOf(name));
      node.disk().lose(name);
    }
    return new Harm(Harm.Cost.NO_RESTORE, copies.lostKeys());
  }

  private Harm damageIdentity(SimNode node) {
    episode(EventCounts.Kind.IDENTITY_ROT, "identity of node " + node.id());
    world.end(node, SimNode.End.KILLED);
    flipAnywhere(node, DataDirectory.IDENTITY);
    return new Harm(costOfLostVote(), new TreeSet<>());
  }

  /** A cluster of one or two nodes has no quorum without one of them. */
  private Harm.Cost costOfLostVote() {
    return world.nodes().size() < 3 ? Harm.Cost.RESTORE : Harm.Cost.NO_RESTORE;
  }

  /** The node is stopped as soon as its fence is durable, before a snapshot lifts it. */
  private Harm damageFence(SimNode node) {
    episode(EventCounts.Kind.FENCE_ROT, "fence of node " + node.id());
    node.flipMemory();
    load.write(new Put(null, Load.key("probe-0"), KvValue.text("flipped")));
    BitRot rot = new BitRot(node.disk(), random);
    for (int millis = 0; millis < 3_000 && !rot.canFlip(FileFenceStore.NAME, 0); millis++) {
      world.runFor(Timeline.MILLI);
    }
    world.end(node, SimNode.End.KILLED);
    if (rot.canFlip(FileFenceStore.NAME, 0)) {
      flipAnywhere(node, FileFenceStore.NAME);
    }
    return Harm.NONE;
  }

  private void flipAnywhere(SimNode node, String name) {
    flip(node, name, draw(0, node.disk().file(name).contents().remaining() - 1));
  }

  private void flip(SimNode node, String name, int offset) {
    BitRot rot = new BitRot(node.disk(), random);
    if (rot.canFlip(name, offset)) {
      world.note("flips a bit at " + name + ":" + offset + " of node " + node.id());
      world.checker().damaged(node.id());
      rot.flip(name, offset);
    }
  }

  private void restart(SimNode node) {
    if (node.isUp() && !operator.hasRestored()) {
      world.note("restarts node " + node.id());
      world.end(node, SimNode.End.KILLED);
      world.start(node);
    }
  }

  /** Where each node keeps its large values, recorded before the damage. */
  private final class Copies {
    private final SortedMap<String, List<BooleanSupplier>> intact = new TreeMap<>();

    Copies() {
      for (SimNode node : world.nodes()) {
        node.machine().now().scan(entry -> add(node, entry));
      }
    }

    private boolean add(SimNode node, KvEntry entry) {
      ValueHandle value = entry.handle();
      if (value != null) {
        intact
            .computeIfAbsent(entry.keyText(), key -> new ArrayList<>())
            .add(() -> node.values().files().broken(List.of(value)).isEmpty());
      }
      return true;
    }

    /** The keys of which no disk has an intact value now. */
    SortedSet<String> lostKeys() {
      SortedSet<String> lost = new TreeSet<>(intact.keySet());
      lost.removeIf(key ->
          Objects.requireNonNull(intact.get(key)).stream().anyMatch(BooleanSupplier::getAsBoolean));
      return lost;
    }
  }

  private void episode(EventCounts.Kind kind, String what) {
    world.eventCounts().count(kind);
    world.note("episode: damages " + what);
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(draw(0, choices.size() - 1));
  }

  private boolean oneIn(int times) {
    return draw(1, times) == 1;
  }

  private int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }
}
