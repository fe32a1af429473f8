package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.ports.Rosters.admission;
import static raftkv.ports.Rosters.ids;
import static raftkv.ports.Rosters.listing;
import static raftkv.ports.Rosters.member;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Rosters;
import raftkv.ports.StateHash;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.state.image.KvCapture;
import raftkv.state.model.KvLimits;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.SetLimits;

/** What a CONFIG entry does to the state, its hash and its image (safety rule 13.14). */
final class ConfigEntryTest {
  private static final long GIB = 1L << 30;
  private static final long SMALL_HEAP = 40_000;

  private final TestLog log = atLevel(3);
  private final KvStateMachine machine = log.machine;

  @Test
  void theStateFollowsAdditionPromotionAndRemoval() {
    Roster grown = listing(3, 1, 2, 3, 4);
    apply(grown);
    assertThat(machine.membership().learners()).isEqualTo(ids(4));
    log.append(EntryKind.ADMIT, admission(4).encode());
    apply(grown.without(5, new NodeId(2)));

    Membership reloaded = log.reloaded().membership();
    assertThat(reloaded).isEqualTo(machine.membership());
    assertThat(reloaded.voters()).isEqualTo(ids(1, 3, 4));
    assertThat(reloaded.configurationIndex()).isEqualTo(5);
    assertThat(reloaded.removedAt(new NodeId(2))).isEqualTo(5);
    assertThat(reloaded.address(new NodeId(4))).isEqualTo("kv4:9001");
    assertThat(machine.revision()).as("no key has changed").isEqualTo(2);
  }

  @Test
  void theHashCoversAddressesReplicaFlagsAndRemovedIds() {
    Roster plain = listing(3, 1, 2, 3, 4);
    Stream<Roster> rosters =
        Stream.of(
            plain,
            plain.with(3, member(4, true)),
            plain.with(3, new Roster.Member(new NodeId(4), "kv4:9002", false)),
            plain.without(3, new NodeId(4)),
            plain.without(3, new NodeId(5)),
            listing(3, 1, 2, 3));

    assertThat(rosters.map(ConfigEntryTest::hashAfter))
        .doesNotHaveDuplicates()
        .doesNotContain(machine.hash());
  }

  @Test
  void theLargestRosterSurvivesASnapshot() {
    apply(Rosters.largest(3));

    assertThat(log.reloaded().membership().roster()).isEqualTo(Rosters.largest(3));
  }

  /** A released program could not read the snapshots of such a state. */
  @Test
  void aConfigEntryBelowLevel3StopsTheNode() {
    TestLog old = atLevel(2);
    StateHash before = old.machine.hash();

    assertThatThrownBy(() -> old.append(EntryKind.CONFIG, listing(3, 1, 2, 3, 4).encode()))
        .hasMessageContainingAll("3@2 CONFIG", "the level that CONFIG needs");
    assertThat(old.machine.hash()).isEqualTo(before);
  }

  @Test
  void aRosterOfAnotherIndexStopsTheNode() {
    assertThatThrownBy(() -> apply(listing(9, 1, 2, 3, 4)))
        .hasMessageContainingAll("3@2 CONFIG", "its own index");
  }

  @Test
  void aRosterOfANewerFormatChangesNothing() {
    byte[] body = listing(3, 1, 2, 3, 4).encode().toByteArray();
    body[0] = 2;

    assertThatThrownBy(() -> log.append(EntryKind.CONFIG, Bytes.wrap(body)))
        .isInstanceOfSatisfying(
            StorageFailure.class,
            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.NEWER_FORMAT))
        .hasMessageContainingAll("3@2 CONFIG", "format 2");
    assertThat(machine.membership().roster()).isNull();
    assertThat(machine.appliedIndex()).isEqualTo(2);
  }

  @Test
  void anImageWhoseRosterContradictsItIsRefused() {
    assertThatThrownBy(() -> read(imageWith(listing(2, 1, 2))))
        .isInstanceOf(MalformedInput.class)
        .hasMessage("a voter is not a member");
    assertThatThrownBy(() -> read(imageWith(listing(3, 1, 2, 3))))
        .hasMessage("the configuration is newer than the state");
  }

  @Test
  void anImageTellsANewerRosterFromADamagedOne() {
    Roster roster = listing(2, 1, 2, 3);
    byte[] image = imageWith(roster);
    int format = image.length - roster.encode().length();

    for (int value : List.of(0, 2)) {
      image[format] = (byte) value;
      assertThatThrownBy(() -> read(image))
          .isInstanceOfSatisfying(
              MalformedInput.class,
              refusal -> assertThat(refusal.isNewerFormat()).isEqualTo(value == 2))
          .hasMessageStartingWith("the list of members: ");
    }
  }

  @Test
  void theHeapOfARemovedMemberNoLongerLimits() {
    apply(listing(3, 1, 2, 3, 4));
    report(1, GIB);
    report(4, SMALL_HEAP);
    assertThat(machine.limitBook().smallestHeap()).as("a learner limits").isEqualTo(SMALL_HEAP);

    remove(4);
    overwrite(100);

    assertThat(log.reloaded().onlineLimits().heaps()).isEqualTo(Map.of(1, GIB));
    assertThat(machine.historyBytes()).isGreaterThan(SMALL_HEAP);
  }

  @Test
  void aReportThatCommitsAfterTheRemovalIsIgnored() {
    apply(listing(3, 1, 2, 3, 4));
    overwrite(100);
    remove(4);
    StateHash before = machine.hash();

    report(4, SMALL_HEAP);

    assertThat(machine.hash()).as("neither limits nor history change").isEqualTo(before);
  }

  /** One replica remembers the only heap that was ever reported, and the other never saw it. */
  @Test
  void replicasAgreeAfterTheLastReportedHeapIsDropped() {
    apply(listing(3, 1, 2, 3));
    report(3, SMALL_HEAP);
    remove(3);
    KvStateMachine restarted = log.reloaded();

    overwrite(100);
    for (LogEntry entry : log.entries.subList((int) restarted.appliedIndex(), log.entries.size())) {
      restarted.apply(entry);
    }

    assertThat(restarted.hash()).isEqualTo(machine.hash());
  }

  private static TestLog atLevel(int level) {
    TestLog log = TestLog.with(KvLimits.DEFAULTS);
    log.apply(RaiseLevel.withDefaults(level, 1 << 20));
    return log;
  }

  private static StateHash hashAfter(Roster roster) {
    TestLog log = atLevel(3);
    log.append(EntryKind.CONFIG, roster.encode());
    return log.machine.hash();
  }

  private void apply(Roster roster) {
    log.append(EntryKind.CONFIG, roster.encode());
  }

  private void remove(int node) {
    apply(machine.membership().roster().without(log.nextIndex(), new NodeId(node)));
  }

  private void report(int node, long heapBytes) {
    log.apply(new SetLimits(OnlineLimits.ofHeap(node, heapBytes)));
  }

  private void overwrite(int times) {
    for (int i = 0; i < times; i++) {
      log.put("key", "v".repeat(400));
    }
  }

  /** The image of the empty state, which is only a head, as if it had that roster. */
  private byte[] imageWith(Roster roster) {
    KvCapture state = (KvCapture) machine.captureState();
    return new KvCapture(
            state.index(),
            state.hash(),
            new Membership(TestLog.CLUSTER, state.membership().members(), roster),
            state.limits(),
            state.evictedThrough(),
            state.evictedIds(),
            state.entries(),
            state.sessions(),
            state.model())
        .pieces()
        .next()
        .toByteArray();
  }

  private void read(byte[] image) {
    StateReader reader = machine.checker();
    reader.take(Bytes.wrap(image));
    reader.finish();
  }
}
