package raftkv.simulation.client;

import raftkv.client.session.Outcome;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.simulation.history.Answer;
import raftkv.simulation.history.Call;
import raftkv.simulation.time.Timeline;

/**
 * Sends many writes to one node in a short time. Each is sent only once and without an identity, so
 * the answer to this one copy has to be the outcome of the write.
 */
public final class WriteBurst {
  private static final int CLIENT = 0;
  private static final long TIMEOUT_NANOS = 4 * Timeline.SECOND;

  private final ClientNetwork network;
  private final Timeline timeline;
  private final AnswerChecker answers;
  private int writes;

  /** A source of bursts; sends nothing yet. */
  public WriteBurst(ClientNetwork network, Timeline timeline, AnswerChecker answers) {
    this.network = network;
    this.timeline = timeline;
    this.answers = answers;
  }

  /** Sends a number of writes, with a gap between two, without waiting for answers. */
  public void begin(NodeId node, int count, long gapNanos) {
    for (int i = 0; i < count; i++) {
      timeline.after(i * gapNanos, () -> write(node));
    }
  }

  private void write(NodeId node) {
    String key = "rush-" + ++writes;
    PlannedWrite planned = new PlannedWrite(key, new Call.Put("rushed " + writes));
    AnswerChecker.SentRequest asked =
        new AnswerChecker.SentRequest(
            CLIENT, key, planned.call(), timeline.nowNanos(), answers.knownIndex());
    Bytes command = planned.encode(null);
    network.write(
        node.value() - 1,
        command,
        TIMEOUT_NANOS,
        reply -> {
          switch (reply) {
            case Reply.Answered answer ->
                answers.wrote(asked, new Answer.Stored(), answer.index(), null);
            case Reply.Failed(_, var why) when why.outcome() == Outcome.NOT_APPLIED ->
                answers.refused(asked, null, command);
            case Reply.Failed _ -> answers.unknown(asked, null);
          }
        });
  }
}
