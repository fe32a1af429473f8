package raftkv.node.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.node.contract.WriteRequest;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.StateMachine.Mark;
import raftkv.raft.Bytes;

/** Forwarded writes whose fate is found in the log (safety rule 3.5). */
class MarkedWritesTest {
  private final MarkedWrites marked = new MarkedWrites(() -> 7);

  private static WriteCall call() {
    return new WriteCall(new WriteRequest(Bytes.EMPTY, false, Routing.ANY, 1), 0, outcome -> {});
  }

  @Test
  void anAppliedMarkNamesItsWriteOnce() {
    WriteCall call = call();
    Mark mark = marked.add(call, 3);

    assertThat(marked.takeApplied(new Mark(8, mark.number()))).isNull();
    assertThat(marked.takeApplied(mark)).isSameAs(call);
    assertThat(marked.takeApplied(mark)).isNull();
    assertThat(marked.isEmpty()).isTrue();
  }

  @Test
  void onlyAnEntryOfALaterTermDropsAWrite() {
    WriteCall old = call();
    WriteCall young = call();
    marked.add(old, 3);
    marked.add(young, 4);

    assertThat(marked.takeDropped(3)).isEmpty();
    assertThat(marked.takeDropped(4)).containsExactly(old);
    assertThat(marked.takeAll()).containsExactly(young);
    assertThat(marked.isEmpty()).isTrue();
  }

  @Test
  void aForgottenCopyDoesNotAnswerTheWriteThatIsSentAgain() {
    WriteCall call = call();
    Mark first = marked.add(call, 3);
    marked.forget(call);
    Mark second = marked.add(call, 3);

    assertThat(marked.takeApplied(first)).isNull();
    assertThat(marked.takeApplied(second)).isSameAs(call);
  }

  /** All answers together took a minute when each of them looked at all marks. */
  @Test
  @Timeout(20)
  void anAnswerCostsTheSameHoweverManyWritesAreOpen() {
    List<WriteCall> calls = new ArrayList<>();
    for (int i = 0; i < 200_000; i++) {
      calls.add(call());
      marked.add(calls.get(i), 3);
    }
    for (WriteCall call : calls) {
      assertThat(marked.takeDropped(3)).isEmpty();
      marked.forget(call);
    }
    assertThat(marked.isEmpty()).isTrue();
  }
}
