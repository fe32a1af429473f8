package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.raft.PaperNode.at;

import org.junit.jupiter.api.Test;

class LandmarksTest {
  private final TermRuns terms = new TermRuns(LogPosition.ZERO);
  private final Landmarks landmarks = new Landmarks();

  @Test
  void remembersDroppedTermsAndLeavesOutWhatIsNotCommitted() {
    terms.append(new LogSpan(1, 1, 10));
    terms.append(new LogSpan(3, 11, 20));
    terms.append(new LogSpan(4, 21, 30));
    landmarks.record(terms, 15);
    terms.dropThrough(15);

    landmarks.record(terms, 21);

    assertThat(landmarks.toList())
        .containsExactly(at(1, 1), at(10, 1), at(11, 3), at(20, 3), at(21, 4));
  }

  @Test
  void forgetsTheOldestTerms() {
    for (long index = 1; index <= Landmarks.MAX_TERMS + 1; index++) {
      terms.append(index, index);
    }

    landmarks.record(terms, terms.lastIndex());

    assertThat(landmarks.toList()).hasSize(Landmarks.MAX_TERMS).startsWith(at(2, 2));
  }
}
