package raftkv.simulation.values;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateHash;
import raftkv.ports.StoredValue;
import raftkv.ports.ValueStore;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.simulation.disk.DiskObserver;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.EventCounts.Kind;
import raftkv.simulation.findings.Violation;
import raftkv.simulation.findings.Violations;
import raftkv.simulation.time.Timeline;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Put;
import raftkv.storage.values.ValueNames;
import raftkv.values.ValueHandle;
import raftkv.values.ValueUnavailable;
import raftkv.values.ValueVersion;

/**
 * Checks one node's use of its disk:
 *
 * <ul>
 *   <li>The event loop makes no disk call once the node has started. Log repair, before that, does.
 *   <li>A published checkpoint refers only to fsynced bytes in files with durable names.
 *   <li>No file is removed while a checkpoint, the state or a reader refers to it.
 *   <li>A new file gets no number that the process has seen or that a checkpoint refers to.
 *   <li>A value is damaged only if the simulator has damaged its file. Otherwise repair would hide
 *       the bugs that lose values.
 *   <li>Below level 3 there are neither value files nor handles.
 * </ul>
 */
public final class ValueChecker implements DiskObserver {
  private static final String CHECKER = "values";

  private final NodeId node;
  private final SimDisk disk;
  private final DiskValues files;
  private final Dependencies shared;
  private final Set<Long> lostFiles = new TreeSet<>();

  // These belong to the running process.
  private final Set<Long> usedNumbers = new TreeSet<>();
  private final Set<Long> staleFiles = new TreeSet<>();
  private final List<List<ValueHandle>> readers = new ArrayList<>();
  private @Nullable KvStateMachine machine;
  private @Nullable ValueStore store;
  private Runnable onNextFile = () -> {};

  /**
   * What the checkers of all nodes share.
   *
   * @param level the highest level that any node has reached
   */
  public record Dependencies(
      Timeline timeline, Violations violations, EventCounts counts, IntSupplier level) {}

  private ValueChecker(NodeId node, SimDisk disk, Dependencies shared) {
    this.node = node;
    this.disk = disk;
    this.files = new DiskValues(disk);
    this.shared = shared;
  }

  /** Returns a checker that observes the disk from now on. */
  public static ValueChecker watching(NodeId node, SimDisk disk, Dependencies shared) {
    ValueChecker checker = new ValueChecker(node, disk, shared);
    disk.observe(checker);
    return checker;
  }

  public Dependencies dependencies() {
    return shared;
  }

  public DiskValues files() {
    return files;
  }

  /** A process has recovered its state. */
  public void started(KvStateMachine recovered, ValueStore values) {
    machine = recovered;
    store = values;
    usedNumbers.addAll(files.names().keySet());
    values.onDamage(handle -> {
      shared.counts.count(Kind.DAMAGED_VALUE_READ);
      checkInjected(handle);
    });
    checkIntact(live());
  }

  public void ended() {
    machine = null;
    store = null;
    onNextFile = () -> {};
    readers.clear();
    usedNumbers.clear();
    staleFiles.clear();
  }

  /** Runs a task once, when the node creates its next value file. */
  public void onNextFile(Runnable task) {
    onNextFile = task;
  }

  /** The simulator has removed a value file. */
  public void lost(long file) {
    lostFiles.add(file);
  }

  /** The handles of the state and its history. */
  public List<ValueHandle> live() {
    List<ValueHandle> handles = new ArrayList<>();
    if (machine != null && FormatLevel.of(machine.level()).storesValuesOnDisk()) {
      machine.captureState().valueHandles().forEachRemaining(handles::addAll);
    }
    return handles;
  }

  /** Pins the state, as a long scan does. The returned task reads all its values and unpins it. */
  public Runnable beginScan() {
    ValueStore values = Objects.requireNonNull(store);
    ValueStore.Pin pin = values.pin();
    List<ValueHandle> handles = live();
    readers.add(handles);
    return () ->
        values
            .loader()
            .execute(() -> {
              handles.forEach(this::read);
              readers.remove(handles);
              pin.release();
            });
  }

  private void read(ValueHandle handle) {
    try {
      if (ValueHandle.checksumOf(Bytes.wrap(handle.bytes())) != handle.checksum()) {
        throw violated("returns a damaged value from file " + DiskValues.fileOf(handle));
      }
    } catch (ValueUnavailable reported) {
      shared.counts.count(Kind.VALUE_UNAVAILABLE);
    }
  }

  /** Whether the state, or the checkpoint that a restart would load, has unrepaired damage. */
  public boolean hasDamage() {
    List<ValueHandle> needed = live();
    List<String> checkpoints = files.checkpoints();
    if (!checkpoints.isEmpty()) {
      String newest = checkpoints.getLast();
      if (disk.file(newest).isDamaged()) {
        return true;
      }
      needed.addAll(files.handlesIn(newest));
    }
    return !checkIntact(needed);
  }

  /** Whether a checkpoint on this disk refers to a value with that checksum. */
  public boolean isInCheckpoint(int checksum) {
    return files.checkpoints().stream()
        .flatMap(name -> files.handlesIn(name).stream())
        .anyMatch(handle -> handle.checksum() == checksum);
  }

  /** Whether the value files hold at most twice the live data, plus the given slack. */
  public boolean isGarbageWithin(long slackBytes) {
    return files.valueFileBytes()
        <= 2 * live().stream().mapToLong(ValueHandle::length).sum() + slackBytes;
  }

  /** The size of the large values in memory. */
  public long cachedBytes() {
    return live().stream()
        .filter(handle -> handle.cached() != null)
        .distinct()
        .mapToLong(ValueHandle::length)
        .sum();
  }

  /** The node begins to load a snapshot. Its heap may not hold two states. */
  public void loading() {
    if (machine != null && machine.keyCount() > 0) {
      throw violated("loads a snapshot before it has released its state");
    }
  }

  /** Apply pauses until values are loaded for this command. */
  public void applyPaused(KvCommand command) {
    shared.counts.count(Kind.APPLY_PAUSED);
    if (command instanceof Put) {
      throw violated("reads the disk for a put, which needs only the index");
    }
  }

  @Override
  public void called() {
    if (machine != null && shared.timeline.isOnEventLoop()) {
      throw violated("calls the disk on its event loop");
    }
  }

  @Override
  public void creating(String name) {
    long id = DiskValues.idOf(name);
    if (ValueNames.idOf(name) > 0) {
      checkLevel(name);
      shared.counts.count(Kind.VALUE_FILE_WRITTEN);
      onNextFile.run();
      onNextFile = () -> {};
      if (!usedNumbers.add(id)) {
        throw violated("reuses the number of " + name);
      }
    }
    checkUnreferenced(id, "creates " + name);
  }

  @Override
  public void renaming(String from, String to) {
    if (DiskValues.isCheckpoint(to)) {
      checkPublished(to, files.handlesIn(from));
    } else if (DiskValues.idOf(from) != DiskValues.idOf(to)) {
      deleting(from);
      creating(to);
    } else if (ValueNames.idOf(to) > 0) {
      checkLevel(to);
      shared.counts.count(Kind.SEGMENT_ADOPTED);
    }
  }

  @Override
  public void deleting(String name) {
    shared.counts.count(Kind.VALUE_FILE_DELETED, ValueNames.idOf(name) > 0 ? 1 : 0);
    checkUnreferenced(DiskValues.idOf(name), "removes " + name);
  }

  /** This finds the product's own readers if they fail to pin their files. */
  @Override
  public void missing(String name) {
    long id = ValueNames.idOf(name);
    if (id > 0
        && !lostFiles.contains(id)
        && !files.names().containsKey(id)
        && !staleFiles.contains(id)) {
      throw violated("reads " + name + ", which it has deleted");
    }
  }

  /**
   * Wraps a value that a search has found in a checkpoint. Its location is not pinned, so that a
   * peer cannot keep a full disk from being freed. It may be read although its file is gone by
   * then.
   */
  public StoredValue foundInCheckpoint(StoredValue value) {
    return new StoredValue() {
      @Override
      public ValueHandle handle() {
        long id = DiskValues.fileOf(value.handle());
        if (!files.names().containsKey(id)) {
          staleFiles.add(id);
        }
        return value.handle();
      }

      @Override
      public ValueVersion version() {
        return value.version();
      }

      @Override
      public StateHash entryHash() {
        return value.entryHash();
      }

      @Override
      public StateHash entryHashWith(byte[] bytes) {
        return value.entryHashWith(bytes);
      }
    };
  }

  private void checkPublished(String checkpoint, List<ValueHandle> handles) {
    checkIntact(handles);
    Map<Long, String> names = files.names();
    for (ValueHandle handle : handles) {
      checkLevel("a handle");
      long id = DiskValues.fileOf(handle);
      String name = names.get(id);
      // A segment is found under either of its names, so its rename need not be durable.
      if (name != null
          && (!disk.file(name).isSynced(DiskValues.offsetOf(handle), handle.length())
              || (id % 2 == 1 && disk.isNameDirty(name, name)))) {
        throw violated("publishes " + checkpoint + " before " + name + " is durable");
      }
    }
    countRelocations(handles);
  }

  private void countRelocations(List<ValueHandle> handles) {
    List<String> before = files.checkpoints();
    if (!before.isEmpty()) {
      Map<Integer, Long> fileByChecksum = new TreeMap<>();
      for (ValueHandle handle : files.handlesIn(before.getLast())) {
        fileByChecksum.put(handle.checksum(), DiskValues.fileOf(handle));
      }
      for (ValueHandle handle : handles) {
        long file = DiskValues.fileOf(handle);
        if (file % 2 == 1 && fileByChecksum.getOrDefault(handle.checksum(), file) < file) {
          shared.counts.count(Kind.VALUE_RELOCATED);
        }
      }
    }
  }

  private void checkUnreferenced(long id, String action) {
    if (id > 0) {
      for (String checkpoint : files.checkpoints()) {
        if (!disk.file(checkpoint).isDamaged()) {
          checkNoneIn(id, files.handlesIn(checkpoint), action, checkpoint);
        }
      }
      checkNoneIn(id, live(), action, "its state");
      readers.forEach(handles -> checkNoneIn(id, handles, action, "a reader"));
    }
  }

  private void checkNoneIn(long id, List<ValueHandle> handles, String action, String owner) {
    for (ValueHandle handle : handles) {
      if (DiskValues.fileOf(handle) == id) {
        throw violated(action + " while " + owner + " refers to that number");
      }
    }
  }

  /** Returns false if the simulator has damaged one of the values. */
  private boolean checkIntact(List<ValueHandle> handles) {
    List<ValueHandle> broken = files.broken(handles);
    broken.forEach(this::checkInjected);
    return broken.isEmpty();
  }

  private void checkInjected(ValueHandle damaged) {
    long id = DiskValues.fileOf(damaged);
    String name = files.names().get(id);
    if (name == null ? !lostFiles.contains(id) : !disk.file(name).isDamaged()) {
      throw violated(
          "has lost the value at offset "
              + DiskValues.offsetOf(damaged)
              + " of file "
              + id
              + ", which no fault has damaged");
    }
  }

  private void checkLevel(String what) {
    if (!FormatLevel.of(shared.level.getAsInt()).storesValuesOnDisk()) {
      throw violated("stores " + what + " at a level that released versions must read");
    }
  }

  private Violation violated(String what) {
    return shared.violations.violated(CHECKER, "node " + node + " " + what);
  }
}
