package raftkv.node;

import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.ports.FenceStore;
import raftkv.raft.DurableState;
import raftkv.raft.Standing;
import raftkv.raft.Write;

/**
 * Remembers on disk that a node has only the beginning of its cluster's log (safety rule 2.5).
 * Owned by the loop.
 *
 * <pre>
 *   set, before the node's first write
 *     a leader confirms a read index       the node serves once it has applied that index
 *     that index is committed here         the commit index is written to the log
 *     that write is durable                a restart replays the log that far
 *   cleared
 * </pre>
 */
final class PartialStateMarker {
  private final NodeContext context;
  private final FenceStore store;
  private final Inbox inbox;
  private boolean isSet;

  /** The write whose commit index covers the confirmed read index, or 0. */
  private long ticket;

  PartialStateMarker(NodeContext context, FenceStore store, Inbox inbox) {
    this.context = context;
    this.store = store;
    this.inbox = inbox;
  }

  /**
   * Finds the marker, or sets it if the node's data is new. Blocks, and is called before the node
   * starts.
   */
  void open(DurableState found) {
    // A blank node has no incarnation, and neither has one whose log was cut by a repair.
    boolean isNew = found.hardState().incarnation().isNone();
    if (isNew || awaitsAdmission(context.raft.standing())) {
      store.markPartial();
    }
    isSet = store.isPartial();
    if (isSet) {
      context.state.awaitReadIndex();
    }
  }

  /** Such a node may have begun to catch up under a release that wrote no marker. */
  private static boolean awaitsAdmission(Standing standing) {
    return standing == Standing.JOINING
        || standing == Standing.WIPED
        || standing == Standing.LEARNER;
  }

  /** Called for each write to the log. */
  void onWrite(Write write) {
    if (awaitsWrite() && write.commitIndex() >= context.state.replayTarget()) {
      ticket = write.ticket();
    }
  }

  /** Called once a turn. */
  void check(long persistedTicket) {
    if (awaitsWrite() && context.raft.commitIndex() >= context.state.replayTarget()) {
      // An idle cluster may never cause another write.
      context.raft.writeCommitIndex();
    } else if (isSet && ticket > 0 && persistedTicket >= ticket) {
      isSet = false;
      store.clearPartial(failure -> {
        if (failure != null) {
          inbox.failed(failure);
        }
      });
    }
  }

  private boolean awaitsWrite() {
    return isSet && ticket == 0 && !context.state.awaitsReadIndex();
  }
}
