package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One node of a {@link TestCluster}: its disk, its clock, and while it runs its {@link RaftNode}.
 */
final class TestNode {
  final NodeId id;

  /** The commands that the state machine has applied in this run. */
  final List<String> applied = new ArrayList<>();

  /** The newest level that the program knows which the next start runs. */
  int newestLevel = 1;

  /** Whether the next start names no founders, as with {@code --join}. */
  boolean joins;

  /** The address at which the others reach this node. */
  String address;

  /** The configuration that a Ready published last in this run. */
  @Nullable Configuration published;

  private final List<Incarnation> incarnations = new ArrayList<>();
  private TestDisk disk = new TestDisk();

  /** The disks that were taken out, in that order. */
  private final List<TestDisk> shelf = new ArrayList<>();

  private long appliedIndex;
  private boolean diskIsSlow;
  private @Nullable RaftNode core;
  private long clockNanos;
  private int starts;

  TestNode(NodeId id) {
    this.id = id;
    this.address = addressOf(id);
  }

  /** The address that a node has until it moves. */
  static String addressOf(NodeId id) {
    return "kv" + id + ":1";
  }

  boolean isUp() {
    return core != null;
  }

  RaftNode core() {
    RaftNode running = core;
    if (running == null) {
      throw new IllegalStateException("node " + id + " is down");
    }
    return running;
  }

  TestDisk disk() {
    return disk;
  }

  boolean isDiskSlow() {
    return diskIsSlow;
  }

  /** A slow disk forces a write only when it is told to. */
  void slowDisk(boolean slow) {
    diskIsSlow = slow;
  }

  long clockNanos() {
    return clockNanos;
  }

  void advanceTo(long nanos) {
    clockNanos = Math.max(clockNanos, nanos);
  }

  void start(RaftConfig config, long seed) {
    Check.that(core == null, "a node is started once");
    appliedIndex = 0;
    published = null;
    starts++;
    Xoshiro256 random = new Xoshiro256(seed * 1_000_003 + id.value() * 1_009L + starts);
    core = RaftNode.restore(config, disk.durableState(), random, clockNanos);
  }

  /** Ends the run. Writes that were not forced are lost. */
  void crash() {
    core = null;
    disk.crash();
    applied.clear();
  }

  /** Replaces the state machine by that of a snapshot. */
  void restored(long index) {
    appliedIndex = index;
  }

  /** Records that the entry at that index is applied, which must be the next one. */
  void applies(long index) {
    Check.that(index == appliedIndex + 1, "entries are applied in order", index, appliedIndex);
    appliedIndex = index;
  }

  void wipe() {
    disk.crash();
    shelf.add(disk);
    replaceDisk(new TestDisk());
  }

  /** Keeps a copy of what is durable, for {@link #remount}. */
  void shelveCopy() {
    shelf.add(disk.copy());
  }

  void remount(int place) {
    disk.crash();
    shelf.add(disk);
    replaceDisk(shelf.remove(place));
  }

  int shelved() {
    return shelf.size();
  }

  /**
   * Whether this disk or an earlier one holds the entry, under an incarnation that counts in this
   * membership.
   */
  boolean hasHeld(LogPosition position, Membership membership) {
    List<TestDisk> disks = new ArrayList<>(shelf);
    disks.add(disk);
    return disks.stream()
        .anyMatch(one -> one.holds(position) && membership.counts(id, one.hardState().identity()));
  }

  /** Ends the run, and replaces the disk. */
  void replaceDisk(TestDisk other) {
    core = null;
    disk = other;
    applied.clear();
  }

  /** The id, with a prime for each incarnation after the first. */
  String label() {
    RaftNode running = core;
    Incarnation own =
        running == null
            ? disk.hardState().incarnation()
            : running.stable().hardState().identity().incarnation();
    if (!incarnations.contains(own) && !own.isNone()) {
      incarnations.add(own);
    }
    return id + "'".repeat(Math.max(0, incarnations.indexOf(own)));
  }
}
