package raftkv.simulation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.node.contract.Condition;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.NodeStatus;
import raftkv.simulation.check.ReferenceModel;
import raftkv.simulation.client.BackupDownload;
import raftkv.simulation.client.DirectClient;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.Compact;
import raftkv.state.model.Delete;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.storage.FileFenceStore;

/**
 * Follows docs/recovery.md until the cluster is healthy. Acts only on what a real operator sees:
 * exit codes, {@code kv-cli status} and {@code limits}, the keys, the sizes of the disks and the
 * offline tools. Steps that would hide a dead end, such as a larger disk or a restore, are taken
 * only where the manual says that nothing else helps.
 */
final class Operator {
  /** The keys that may be deleted are below {@code PREFIXES} prefixes. */
  static final int PREFIXES = 100;

  /** The prefix of the files that a node has set aside. */
  static final String DAMAGED_FILES = "damaged-";

  private static final long LIMIT_SECONDS = 240;

  /** "Writes resume ten seconds after space is available." */
  private static final long DISK_FULL_SECONDS = 15;

  /** "Repair is retried at least every 30 s." */
  private static final long DAMAGED_SECONDS = 35;

  private static final long STUCK_SECONDS = 60;

  /** "Delete at least 100 MB of keys", in segments of 16 MiB. */
  private static final long DELETED_SEGMENTS = 6;

  /** The disk that a node needs beside its data and its margin, in segments. */
  private static final long WORKING_SEGMENTS = 8;

  /** The margin of a smaller disk, under 1 GiB, may not hold the stored responses. */
  private static final long SMALL_DISK_SEGMENTS = 64;

  private final SimWorld world;
  private final Load load;
  private final OfflineTools tools;
  private @Nullable BackupDownload backup;
  private boolean restored;

  private Harm harm = Harm.NONE;

  /** Whether keys were deleted in this incident. Once has to be enough. */
  private boolean deleted;

  private int sessions;
  private long stuckSinceSeconds;
  private final TreeMap<String, Seen> symptoms = new TreeMap<>();

  /** When a symptom was seen, in seconds. */
  private record Seen(long first, long last) {}

  Operator(SimWorld world, Load load) {
    this.world = world;
    this.load = load;
    this.tools = new OfflineTools(world);
  }

  static String prefix(int number) {
    return "data/" + number % PREFIXES + "/";
  }

  /** Whether the cluster was replaced by a restored one, which ends the seed. */
  boolean hasRestored() {
    return restored;
  }

  /** Takes a backup from a node, and keeps it if it is complete. */
  void backUp(SimNode node) {
    BackupDownload download = node.isServing() ? load.backup(node) : null;
    backup = download != null && download.isComplete() ? download : backup;
  }

  /** Data may be added from now on, so the disks may fill up again. */
  void beginIncident() {
    deleted = false;
  }

  void recover(Harm done) {
    harm = done;
    symptoms.clear();
    stuckSinceSeconds = seconds();
    long limit = seconds() + LIMIT_SECONDS;
    while (!restored && !step()) {
      if (seconds() > limit) {
        throw RecoveryPromise.violated(world, "the runbook does not make the cluster healthy");
      }
      world.runFor(Timeline.SECOND);
    }
  }

  /** Returns whether the cluster is healthy. */
  private boolean step() {
    boolean healthy = true;
    boolean anyFull = false;
    for (SimNode node : world.nodes()) {
      if (!node.isUp()) {
        restart(node);
      }
      NodeStatus status = restored ? null : load.status(node);
      Condition.Kind condition =
          status == null ? Condition.Kind.UNKNOWN : status.condition().kind();
      boolean full = condition == Condition.Kind.DISK_FULL;
      boolean behind = status == null || !status.raft().counts() || isLagging(status);
      if (lasts("disk full " + node.id(), full, DISK_FULL_SECONDS)) {
        freeSpace(node);
      }
      if (lasts("no room " + node.id(), full || behind, 2 * DISK_FULL_SECONDS)) {
        makeDataFit(node, behind);
      }
      boolean damaged = status != null && status.values().damaged() > 0;
      if (lasts("damaged " + node.id(), damaged, DAMAGED_SECONDS)) {
        replaceLostValues(node);
      }
      healthy &= condition == Condition.Kind.HEALTHY && !behind;
      anyFull |= full;
    }
    boolean writes = !restored && world.nodes().stream().anyMatch(this::acceptsWrite);
    if (writes || anyFull) {
      stuckSinceSeconds = seconds();
    } else if (!restored && seconds() - stuckSinceSeconds >= STUCK_SECONDS) {
      restore();
    }
    boolean onlyCopy = world.machines().size() == 1 && harm.cost() != Harm.Cost.NONE;
    boolean lostValues = onlyCopy || !harm.lostKeys().isEmpty();
    return healthy && writes && (!lostValues || canBackUp());
  }

  /**
   * Whether a symptom has lasted that long, or has kept coming back. Its time then starts again.
   */
  private boolean lasts(String symptom, boolean present, long seconds) {
    if (!present) {
      return false;
    }
    long now = seconds();
    Seen before = symptoms.get(symptom);
    long first = before == null || now - before.last > DISK_FULL_SECONDS ? now : before.first;
    boolean lasts = now - first >= seconds;
    symptoms.put(symptom, new Seen(lasts ? now : first, now));
    return lasts;
  }

  private long seconds() {
    return world.timeline().baseNanos() / Timeline.SECOND;
  }

  private boolean isLagging(NodeStatus status) {
    long commit = world.checker().committed().lastIndex();
    return status.raft().appliedIndex() < commit - 1;
  }

  private boolean acceptsWrite(SimNode node) {
    return load.writeAt(node, load.put("probe-0", 8)).failure() == null;
  }

  /** A backup reads every value, so it reveals the damage that nothing has noticed yet. */
  private boolean canBackUp() {
    return world.nodes().stream()
        .allMatch(node -> node.isServing() && load.backup(node).isComplete());
  }

  // A node is down.

  /** A snapshot from a peer may have replaced the damaged file before the WAL is repaired. */
  private static boolean isRepairing(SimNode node, NodeFailure exit) {
    return node.disk().hasDamagedFile() || exit.sentence().contains("the repaired WAL");
  }

  private void restart(SimNode node) {
    NodeFailure exit = node.exit();
    if (exit == null || (exit.exitCode() == ExitCode.DAMAGED && node.hasServed())) {
      world.note("operator: restarts node " + node.id());
    } else if (exit.exitCode() == ExitCode.UNAVAILABLE && isRepairing(node, exit)) {
      // "WAL repair needs space for a copy of the WAL since the newest checkpoint."
      enlarge(node, 2 * node.disk().capacityBytes());
    } else if (world.machines().size() == 1) {
      restore();
      return;
    } else if (exit.exitCode() == ExitCode.IDENTITY
        || exit.sentence().contains(FileFenceStore.NAME)) {
      startEmpty(node);
    } else {
      throw RecoveryPromise.violated(world, "node " + node.id() + " cannot start");
    }
    world.start(node);
  }

  private void startEmpty(SimNode node) {
    world.note("operator: starts node " + node.id() + " with an empty directory");
    world.eventCounts().count(EventCounts.Kind.STARTED_EMPTY);
    if (node.isUp()) {
      world.end(node, SimNode.End.KILLED);
    }
    node.wipe();
  }

  // The disk is full.

  void freeSpace(SimNode node) {
    removeDamagedFiles(node);
    if (!deleted) {
      deleteSomeKeys();
    }
  }

  /** "Delete damaged-* files yourself." */
  private static void removeDamagedFiles(SimNode node) {
    node.disk().names().stream()
        .filter(name -> name.startsWith(DAMAGED_FILES))
        .toList()
        .forEach(node.disk()::lose);
  }

  /** Deletes no more than the manual asks for. */
  void deleteSomeKeys() {
    long wanted = DELETED_SEGMENTS * world.tuning().segmentBytes();
    List<KvEntry> entries = currentEntries();
    List<String> prefixes = new ArrayList<>();
    for (int number = 0; number < PREFIXES && wanted > 0; number++) {
      String prefix = prefix(number);
      long bytes =
          entries.stream()
              .filter(entry -> entry.keyText().startsWith(prefix))
              .mapToLong(KvEntry::sizeBytes)
              .sum();
      if (bytes > 0) {
        prefixes.add(prefix);
      }
      wanted -= bytes;
    }
    deleteKeys(prefixes);
  }

  void deleteKeys(List<String> prefixes) {
    world.note(
        "operator: deletes " + (prefixes.size() == 1 ? prefixes : prefixes.size() + " prefixes"));
    deleted = true;
    IntFunction<KvCommand> delete =
        number ->
            Load.txn(new TxnStep.Remove(KeyRange.prefix(Load.key(prefixes.get(number))), false));
    delete(prefixes.size(), delete);
  }

  /** Deletes every key with an operation of its own, which takes more log than a prefix. */
  void deleteInBatches(int batchKeys) {
    world.note("operator: deletes all keys in batches of " + batchKeys);
    deleted = true;
    List<TxnStep> steps =
        dataEntries().stream()
            .<TxnStep>map(entry -> new TxnStep.Remove(KeyRange.only(entry.key()), false))
            .toList();
    for (int i = 0; i < steps.size(); i += batchKeys) {
      List<TxnStep> batch = steps.subList(i, Math.min(steps.size(), i + batchKeys));
      delete(1, number -> new Txn(null, new TxnBranches(List.of(), batch, List.of())));
    }
  }

  private void delete(int count, IntFunction<KvCommand> delete) {
    if (!load.write(count, 0, delete) && !(enlargeSmallDisks() && load.write(count, 0, delete))) {
      throw RecoveryPromise.violated(world, "a delete fails with " + load.lastFailure());
    }
  }

  /**
   * Deletes that many keys with requests that return their values, each in a session of its own.
   */
  void deleteOneByOne(int count, boolean simpleSessions) {
    world.note("operator: deletes " + count + " keys one by one");
    List<KvEntry> entries = dataEntries();
    for (KvEntry entry : entries.subList(0, Math.min(count, entries.size()))) {
      String key = entry.keyText();
      if (!deleteInNewSession(key, simpleSessions)
          && !(enlargeSmallDisks() && deleteInNewSession(key, simpleSessions))) {
        throw RecoveryPromise.violated(world, "no node deletes " + key);
      }
    }
  }

  private List<KvEntry> dataEntries() {
    return currentEntries().stream().filter(entry -> entry.keyText().startsWith("data/")).toList();
  }

  /** Only stored responses may make this necessary. Returns whether there was such a disk. */
  boolean enlargeSmallDisks() {
    long bytes = SMALL_DISK_SEGMENTS * world.tuning().segmentBytes();
    List<SimNode> small =
        world.nodes().stream()
            .filter(node -> sessions > 0 && node.disk().capacityBytes() < bytes)
            .toList();
    small.forEach(node -> enlarge(node, bytes));
    return !small.isEmpty();
  }

  private boolean deleteInNewSession(String key, boolean simple) {
    for (long limit = seconds() + DISK_FULL_SECONDS; seconds() <= limit; ) {
      RequestIdentity identity = RequestIdentity.of("operator-" + ++sessions, 1);
      Delete delete = new Delete(simple ? identity : identity.withAckSeq(0), Load.key(key));
      SimNode node = world.nodes().get(sessions % world.nodes().size());
      if (load.writeAt(node, delete).failure() == null) {
        return true;
      }
      world.runFor(Timeline.SECOND / 4);
    }
    return false;
  }

  /** No delete helps a member whose disk is too small for the data that the others hold. */
  private void makeDataFit(SimNode node, boolean behind) {
    if (world.nodes().stream().anyMatch(this::acceptsWrite)) {
      removeDamagedFiles(node);
    }
    List<SimNode> serving = world.nodes().stream().filter(SimNode::isServing).toList();
    if (enlargeSmallDisks() || !serving.contains(node)) {
      return;
    }
    SimNode newest =
        Collections.max(serving, Comparator.comparingLong(each -> each.machine().appliedIndex()));
    long capacity = node.disk().capacityBytes();
    long needed =
        diskBytes(newest)
            + node.diskBudget().marginBytes()
            + WORKING_SEGMENTS * world.tuning().segmentBytes();
    long largest =
        serving.stream().mapToLong(each -> each.disk().capacityBytes()).max().orElseThrow();
    if (needed > capacity && capacity < largest) {
      enlarge(node, largest);
    } else if (behind && needed + diskBytes(node) > capacity && holdsData(node)) {
      // "A follower that installs a snapshot also keeps its old state."
      if (serving.size() >= 3 && serving.stream().anyMatch(this::acceptsWrite)) {
        startEmpty(node);
        world.start(node);
      }
    }
  }

  private boolean holdsData(SimNode node) {
    return node.machine().liveBytes() > world.tuning().segmentBytes();
  }

  /** The live data, and two more copies of the key index for checkpoints. */
  private static long diskBytes(SimNode node) {
    return node.machine().liveBytes() + 2 * node.machine().dataBytes();
  }

  private void enlarge(SimNode node, long bytes) {
    world.note("operator: enlarges the disk of node " + node.id() + " to " + bytes + " bytes");
    world.eventCounts().count(EventCounts.Kind.DISK_ENLARGED);
    node.disk().resize(bytes);
  }

  // Damaged values.

  private void replaceLostValues(SimNode node) {
    SortedSet<String> reported = tools.damagedKeys(node);
    world.note("operator: verify on node " + node.id() + " lists " + reported);
    if (!harm.lostKeys().containsAll(reported)) {
      throw RecoveryPromise.violated(
          world, "verify lists " + reported + ", but only " + harm.lostKeys() + " are lost");
    }
    world.eventCounts().count(EventCounts.Kind.LOST_KEY_REPLACED, reported.size());
    List<String> keys = List.copyOf(reported);
    load.write(
        keys.size(),
        0,
        number ->
            number % 2 == 0
                ? load.put(keys.get(number), 8)
                : Load.txn(new TxnStep.Remove(KeyRange.only(Load.key(keys.get(number))), false)));
    DirectClient.Result other = load.writeAt(node, load.put("probe-0", 8));
    if (other.failure() == null) {
      load.writeAt(node, new Compact(null, other.index()));
    }
  }

  // The last resort.

  private void restore() {
    if (harm.cost() == Harm.Cost.NONE || harm.cost() == Harm.Cost.NO_RESTORE) {
      throw RecoveryPromise.violated(world, "only a restore would help");
    }
    restored = true;
    world.nodes().stream().filter(SimNode::isUp).forEach(n -> world.end(n, SimNode.End.KILLED));
    OfflineTools.Restored result = tools.salvage(tools.bestSurvivor());
    world.note("operator: restores a data directory: " + result.output());
    world.eventCounts().count(EventCounts.Kind.SALVAGED);
    List<KvEntry> expected = currentEntries();
    if (result.entries() == null && harm.cost() == Harm.Cost.WRITES && backup != null) {
      result = tools.restore(backup);
      world.note("operator: restores the backup: " + result.output());
      expected = backup.entries();
    }
    judge(result, restorable(expected));
  }

  /** Every key that the tool does not report has to be current. */
  private void judge(OfflineTools.Restored result, SortedMap<String, KvValue> expected) {
    List<KvEntry> entries = result.entries();
    if (entries == null) {
      throw RecoveryPromise.violated(world, "nothing can be restored: " + result.output());
    }
    boolean reportsMore =
        !harm.lostKeys().containsAll(result.lostKeys())
            || !result.uncertainKeys().isEmpty()
            || result.doubtsAllKeys();
    if (reportsMore && harm.cost() != Harm.Cost.WRITES) {
      throw RecoveryPromise.violated(world, "restore gives up intact keys: " + result.output());
    }
    SortedMap<String, KvValue> found = restorable(entries);
    SortedSet<String> keys = new TreeSet<>(found.keySet());
    keys.addAll(expected.keySet());
    expected.keySet().removeAll(result.lostKeys());
    ReferenceModel model = world.checker().committed().reference();
    for (String key : keys) {
      KvValue value = found.get(key);
      boolean mayBeStale = result.doubtsAllKeys() || result.uncertainKeys().contains(key);
      boolean right =
          mayBeStale
              ? value == null || model.hasEverHeld(Load.key(key), value)
              : Objects.equals(value, expected.get(key));
      if (!right) {
        throw RecoveryPromise.violated(world, "restore gets " + key + " wrong: " + result.output());
      }
    }
  }

  /**
   * Keys with a lease are dropped or may expire. The last probe may or may not have been committed.
   */
  private static SortedMap<String, KvValue> restorable(List<KvEntry> entries) {
    SortedMap<String, KvValue> values = new TreeMap<>();
    for (KvEntry entry : entries) {
      if (entry.lease() == KvEntry.NO_LEASE && !entry.keyText().startsWith("probe-")) {
        values.put(entry.keyText(), entry.value());
      }
    }
    return values;
  }

  private List<KvEntry> currentEntries() {
    return world.checker().committed().reference().entriesAt(Long.MAX_VALUE);
  }
}
