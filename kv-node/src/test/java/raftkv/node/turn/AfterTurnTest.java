package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.node.VirtualTime;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;

class AfterTurnTest {
  private static final NodeId SELF = new NodeId(1);

  private final VirtualTime time = new VirtualTime();
  private final List<String> done = new ArrayList<>();
  private final AfterTurn afterTurn =
      new AfterTurn(
          new Inbox(
              time.new Loop(),
              NodeConfig.of(RaftConfig.of(SELF, List.of(SELF), new EntryCodec(), Bytes.EMPTY))));

  @Test
  void runsTasksAtTheEndOfTheTurn() {
    afterTurn.turnBegins();
    afterTurn.add(() -> done.add("first"));
    afterTurn.add(() -> done.add("second"));
    time.pass(VirtualTime.MILLI);
    assertThat(done).isEmpty();

    afterTurn.run();

    assertThat(done).containsExactly("first", "second");
  }

  /** The server sends a request to itself before the first turn. */
  @Test
  void runsTasksOutsideOfATurnWithoutWaitingForOne() {
    afterTurn.add(() -> done.add("first"));
    afterTurn.add(() -> done.add("second"));
    assertThat(done).isEmpty();

    time.pass(VirtualTime.MILLI);

    assertThat(done).containsExactly("first", "second");
    afterTurn.add(() -> done.add("third"));
    time.pass(VirtualTime.MILLI);
    assertThat(done).containsExactly("first", "second", "third");
  }
}
