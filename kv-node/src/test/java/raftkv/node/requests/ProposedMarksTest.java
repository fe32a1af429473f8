package raftkv.node.requests;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.ports.StateMachine.Mark;

class ProposedMarksTest {
  private final ProposedMarks marks = new ProposedMarks();

  @ParameterizedTest
  @ValueSource(ints = {1, -1, Integer.MAX_VALUE})
  void aSkippedMarkCanBeProposedOnceLater(int first) {
    marks.add(new Mark(7, first));
    marks.add(new Mark(7, first + 2));
    assertThat(marks.mayContain(new Mark(7, first + 1))).isFalse();

    marks.add(new Mark(7, first + 1));

    for (int i = 0; i < 4; i++) {
      assertThat(marks.mayContain(new Mark(7, first + i))).isEqualTo(i < 3);
    }
    assertThat(marks.mayContain(new Mark(8, first))).as("another process").isFalse();
  }

  @Test
  void marksBeforeTheWindowCountAsProposedAndTheirSlotsAreReused() {
    marks.add(new Mark(7, 1));
    marks.add(new Mark(7, ProposedMarks.WINDOW + 2));

    assertThat(marks.mayContain(new Mark(7, 1))).isTrue();
    assertThat(marks.mayContain(new Mark(7, 2))).isTrue();
    assertThat(marks.mayContain(new Mark(7, 3))).isFalse();
    assertThat(marks.mayContain(new Mark(7, ProposedMarks.WINDOW + 1))).isFalse();
  }
}
