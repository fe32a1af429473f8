package raftkv.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.StoredLog;

/** The cases of safety rule 6.6. Entries 1 to 4 have term 1, those from 5 on term 2. */
final class StartChoiceTest {
  @Test
  void startsFromACompleteLogWithoutASnapshot() {
    assertThat(choose(null, LogPosition.ZERO, List.of())).isEqualTo(new StartChoice.LogAlone());
    assertThat(choose(null, LogPosition.ZERO, entries(1, 8))).isEqualTo(new StartChoice.LogAlone());
  }

  @Test
  void aLogAfterABaseWithoutASnapshotIsDamage() {
    StartChoice choice = choose(null, at(900, 2), entries(901, 2_000));

    assertThat(choice).isEqualTo(new StartChoice.Damage(null, at(900, 2)));
    assertThat(((StartChoice.Damage) choice).sentence()).contains("900@2", "no valid snapshot");
  }

  /**
   * The newest snapshot (1000) is damaged, the one before (500) is valid, the log holds 901 to
   * 2000.
   */
  @Test
  void aSnapshotBelowTheBaseIsDamageAndNothingIsDropped() {
    StartChoice choice = choose(snapshot(500, 2), at(900, 2), entries(901, 2_000));

    assertThat(choice).isEqualTo(new StartChoice.Damage(snapshot(500, 2), at(900, 2)));
    assertThat(((StartChoice.Damage) choice).sentence()).contains("900@2", "500@2");
  }

  @Test
  void aSnapshotWithinTheLogKeepsTheEntriesAfterIt() {
    for (long index = 1; index <= 8; index++) {
      SnapshotMeta snapshot = snapshot(index, index < 5 ? 1 : 2);

      assertThat(choose(snapshot, LogPosition.ZERO, entries(1, 8)))
          .as("%d", index)
          .isEqualTo(new StartChoice.Keep(snapshot));
    }
  }

  /** The log's first entry is S + 1 and its base is S: there is no gap. */
  @Test
  void aSnapshotThatIsTheBaseKeepsTheLog() {
    SnapshotMeta snapshot = snapshot(4, 1);

    assertThat(choose(snapshot, at(4, 1), entries(5, 8))).isEqualTo(new StartChoice.Keep(snapshot));
    assertThat(choose(snapshot, at(4, 1), List.of())).isEqualTo(new StartChoice.Keep(snapshot));
  }

  /**
   * The node crashed after the snapshot was renamed and before the log was reset. No entry after
   * the snapshot was acknowledged.
   */
  @Test
  void aSnapshotAfterTheLogsEndResetsIt() {
    assertThat(choose(snapshot(9, 2), LogPosition.ZERO, entries(1, 8)))
        .isEqualTo(new StartChoice.Reset(snapshot(9, 2)));
    assertThat(choose(snapshot(9, 2), at(4, 1), entries(5, 8)))
        .isEqualTo(new StartChoice.Reset(snapshot(9, 2)));
    assertThat(choose(snapshot(1, 1), LogPosition.ZERO, List.of()))
        .isEqualTo(new StartChoice.Reset(snapshot(1, 1)));
  }

  @Test
  void aSnapshotThatConflictsWithTheLogResetsIt() {
    assertThat(choose(snapshot(3, 2), LogPosition.ZERO, entries(1, 8)))
        .isEqualTo(new StartChoice.Reset(snapshot(3, 2)));
    assertThat(choose(snapshot(4, 3), at(4, 1), entries(5, 8)))
        .isEqualTo(new StartChoice.Reset(snapshot(4, 3)));
  }

  private static LogPosition at(long index, long term) {
    return new LogPosition(index, term);
  }

  private static SnapshotMeta snapshot(long index, long term) {
    return new SnapshotMeta(at(index, term), new Membership(new ClusterId(1, 2), List.of()));
  }

  private static List<LogEntry> entries(long from, long to) {
    List<LogEntry> entries = new ArrayList<>();
    for (long index = from; index <= to; index++) {
      LogPosition position = at(index, index < 5 ? 1 : 2);
      entries.add(new EntryCodec().encode(position, EntryKind.NOOP, Bytes.EMPTY));
    }
    return entries;
  }

  private static StartChoice choose(
      @Nullable SnapshotMeta newest, LogPosition base, List<LogEntry> entries) {
    return StartChoice.of(newest, new StoredLog.InMemory(base, entries));
  }
}
