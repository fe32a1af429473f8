package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.storage.wal.WalFixture.entry;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.ports.LogFragments;
import raftkv.ports.MemoryFragments;
import raftkv.raft.LogPosition;

/** Which entries of a log are certain if records are lost. */
final class LogFragmentsBuilderTest {
  private final LogFragmentsBuilder log = new LogFragmentsBuilder();

  @Test
  void keepsATermBeforeALossIfItContinuesAfterIt() {
    append(1, 2);
    append(2, 2);
    log.recordsAreLost();
    append(4, 2);

    assertThat(certain()).containsExactly(at(1, 2), at(2, 2), at(4, 2));
  }

  /**
   * The lost record may have replaced the entries before it: entry 3 may be the new leader's second
   * one.
   */
  @Test
  void doubtsATermThatEndsAtALoss() {
    append(1, 1);
    append(2, 1);
    log.recordsAreLost();
    append(4, 2);

    assertThat(certain()).containsExactly(at(4, 2));
  }

  /**
   * Leader 2's log had these entries before its entry 3, and so has every log with an entry of that
   * term.
   */
  @Test
  void keepsEarlierTermsBeforeACertainEntry() {
    append(1, 1);
    append(2, 1);
    append(3, 2);
    log.recordsAreLost();
    append(5, 2);

    assertThat(certain()).containsExactly(at(1, 1), at(2, 1), at(3, 2), at(5, 2));
  }

  /** This also holds across losses in earlier terms. */
  @Test
  void keepsEntriesBeforeAnyCertainEntry() {
    append(1, 1);
    append(2, 2);
    log.recordsAreLost();
    append(4, 2);
    append(5, 3);
    log.recordsAreLost();
    append(7, 3);

    assertThat(certain()).containsExactly(at(1, 1), at(2, 2), at(4, 2), at(5, 3), at(7, 3));
  }

  /** Entry 4 was appended after a loss, so the entries before it are unknown. */
  @Test
  void doubtsEarlierTermsBeforeAnEarlierLoss() {
    append(1, 1);
    append(2, 1);
    log.recordsAreLost();
    append(4, 2);
    log.recordsAreLost();
    append(6, 2);

    assertThat(certain()).containsExactly(at(4, 2), at(6, 2));
  }

  /** An entry of a damaged batch may be left over from an older batch in the same place. */
  @Test
  void anEntryOfADamagedBatchProvesNothing() {
    append(1, 1);
    log.appendUncertain(entry(2, 2, 10));
    log.recordsAreLost();
    append(4, 2);

    assertThat(certain()).containsExactly(at(2, 2), at(4, 2));
  }

  private void append(long index, long term) {
    log.append(entry(index, term, 10));
    log.endsAt(at(index, term));
  }

  private List<LogPosition> certain() {
    LogFragments fragments = log.fragments(LogState.BLANK, false, new MemoryFragments(List.of()));
    List<LogPosition> positions = MemoryFragments.positions(fragments.positions());
    assertThat(positions).containsAll(MemoryFragments.positions(fragments.intact()));
    return positions;
  }

  private static LogPosition at(long index, long term) {
    return new LogPosition(index, term);
  }
}
