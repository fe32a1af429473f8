package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import raftkv.node.contract.NodeFailure;
import raftkv.node.turn.NodeConfig;
import raftkv.raft.NodeId;

/** The base of tests with {@link KvNode}s, in virtual time. */
public abstract class KvCluster {
  public final VirtualTime time = new VirtualTime();
  final MemoryNetwork network = new MemoryNetwork(time);
  final List<NodeFailure> failures = new ArrayList<>();
  final TextCommands clients = new TextCommands();

  abstract NodeConfig configOf(NodeId self);

  /** The seed of the election timeouts and identities in one run of a node, counted from 1. */
  long seedOf(NodeId node, int run) {
    return time.nowNanos() + node.value();
  }

  @AfterEach
  void noNodeHasFailed() {
    assertThat(failures).isEmpty();
  }

  long deadline() {
    return time.nowNanos() + 30_000 * MILLI;
  }

  long wallMillis() {
    return time.nowNanos() / MILLI;
  }

  public void pass(long millis) {
    time.pass(millis * MILLI);
  }

  void until(BooleanSupplier holds) {
    assertThat(time.passUntil(holds, 40_000 * MILLI))
        .as("reached; failures: %s", failures)
        .isTrue();
  }

  public <T> T await(Answer<T> answer) {
    until(answer::isThere);
    return answer.get();
  }
}
