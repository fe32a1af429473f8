package raftkv.simulation.client;

import raftkv.raft.Bytes;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/** Sends the same write to one node until it is applied. */
public final class WriteProbe {
  /** What a probe puts. It may do so more than once. */
  public static final String VALUE = "served";

  private static final long TIMEOUT_NANOS = 2 * Timeline.SECOND;
  private static final long PAUSE_NANOS = 50 * Timeline.MILLI;

  private final ClientNetwork network;
  private final Timeline timeline;
  private final int node;
  private final Bytes command;
  private boolean served;

  /** A probe of one node, which puts a key. */
  public WriteProbe(ClientNetwork network, Timeline timeline, int node) {
    this(
        network,
        timeline,
        node,
        new Put(null, PlannedWrite.bytes("probe-" + node), KvValue.text(VALUE)));
  }

  /** A probe of one node with a command that may be applied more than once. */
  public WriteProbe(ClientNetwork network, Timeline timeline, int node, KvCommand command) {
    this.network = network;
    this.timeline = timeline;
    this.node = node;
    this.command = CommandCodec.encode(command);
  }

  /** Sends the write. */
  public void begin() {
    network.write(node - 1, command, TIMEOUT_NANOS, this::onReply);
  }

  /** Whether the write was applied. */
  public boolean isServed() {
    return served;
  }

  private void onReply(Reply reply) {
    if (reply instanceof Reply.Answered) {
      served = true;
    } else {
      timeline.after(PAUSE_NANOS, this::begin);
    }
  }
}
