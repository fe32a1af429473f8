package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.ports.StateHash;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.KvLimits;
import raftkv.state.model.ModelLimits;

/** The level is part of the state, and a released level keeps its results, hashes and bytes. */
final class LevelsTest {
  private static final ModelLimits LIMITS = ModelLimits.withHistory(1 << 20);

  private final TestLog log = TestLog.with(KvLimits.DEFAULTS);

  /**
   * Release 5349f795 wrote the file: a count; that many random commands, each with its response and
   * the state hash after it; and the final snapshot.
   */
  @Test
  void aLogOfLevel2ReplaysAsInItsRelease() throws IOException {
    try (DataInputStream in =
        new DataInputStream(
            new GZIPInputStream(LevelsTest.class.getResourceAsStream("level-2-log.gz")))) {
      for (int left = in.readInt(); left > 0; left--) {
        Bytes response = log.append(EntryKind.COMMAND, sized(in));
        assertThat(response).as("entry %d", log.entries.size()).isEqualTo(sized(in));
        assertThat(log.machine.hash()).isEqualTo(new StateHash(in.readLong(), in.readLong()));
      }
      assertThat(log.snapshot()).isEqualTo(sized(in));
    }
    assertThat(log.reloaded().level()).isEqualTo(2);
    assertThat(log.raised(3, LIMITS).reloaded().level()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"2, 2, 2", "2, 3, 3", "3, 2, 3", "3, 3, 3"})
  void aSecondRaiseKeepsLimitsAndHistoryAndNeverLowersTheLevel(int first, int second, int level) {
    log.raised(first, LIMITS).put("a", "1");
    log.raised(second, ModelLimits.withHistory(0)).put("a", "2");

    KvStateMachine reloaded = log.reloaded();
    assertThat(reloaded.level()).isEqualTo(level);
    assertThat(reloaded.history().oldest).isEqualTo(2);

    reloaded.restore(
        new NewBeginning((KvCapture) reloaded.captureState(), entry -> true)
            .at(100, reloaded.membership()));
    assertThat(reloaded.level()).isEqualTo(level);
    assertThat(reloaded.hash()).isEqualTo(reloaded.recomputeHash());
  }

  @Test
  void theHashCoversTheLevel() {
    StateHash before = log.raised(2, LIMITS).machine.hash();

    assertThat(log.raised(3, LIMITS).machine.hash()).isNotEqualTo(before);
  }

  private static Bytes sized(DataInputStream in) throws IOException {
    return Bytes.wrap(in.readNBytes(in.readInt()));
  }
}
