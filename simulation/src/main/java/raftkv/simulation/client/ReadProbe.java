package raftkv.simulation.client;

import java.util.function.Consumer;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.NodeId;
import raftkv.simulation.time.Timeline;

/**
 * Reads from one node repeatedly while it is likely to be behind: after a start, or while it is cut
 * off and may still take itself for the leader. Checks that the answers are not too old.
 */
public final class ReadProbe {
  private static final String LOOK = "seen";
  private static final long TIMEOUT_NANOS = 400 * Timeline.MILLI;

  private final ClientNetwork network;
  private final Timeline timeline;
  private final AnswerChecker answers;

  /** A probe that reads over the given network. */
  public ReadProbe(ClientNetwork network, Timeline timeline, AnswerChecker answers) {
    this.network = network;
    this.timeline = timeline;
    this.answers = answers;
  }

  /** Sends a number of linearizable reads, with a gap before each. */
  public void read(NodeId node, int times, long gapNanos) {
    for (int i = 1; i <= times; i++) {
      timeline.after(i * gapNanos, () -> read(node, () -> {}));
    }
  }

  /** Sends a number of stale reads, with a gap before each. */
  public void readStale(NodeId node, int times, long gapNanos) {
    for (int i = 1; i <= times; i++) {
      timeline.after(i * gapNanos, () -> readStale(node, () -> {}));
    }
  }

  /** Sends one linearizable read, and runs the action if it is answered. */
  public void read(NodeId node, Runnable answered) {
    long known = answers.knownIndex();
    send(
        node,
        new ReadRequest.Linearizable(),
        answer -> {
          answers.readAnswered(LOOK, known, answer.index());
          answered.run();
        });
  }

  /** Sends one stale read, and runs the action if it is answered. */
  public void readStale(NodeId node, Runnable answered) {
    send(
        node,
        new ReadRequest.Stale(0, 0),
        answer -> {
          answers.staleReadAnswered(node, answer.index(), 0);
          answered.run();
        });
  }

  private void send(
      NodeId node, ReadRequest.Consistency consistency, Consumer<Reply.Answered> check) {
    network.read(
        node.value() - 1,
        consistency,
        machine -> LOOK,
        TIMEOUT_NANOS,
        reply -> {
          if (reply instanceof Reply.Answered answer) {
            check.accept(answer);
          }
        });
  }
}
