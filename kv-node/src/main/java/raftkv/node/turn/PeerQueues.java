package raftkv.node.turn;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import raftkv.ports.PeerMessage;
import raftkv.raft.Check;
import raftkv.raft.NodeId;

/**
 * One bounded queue for each node that sends messages, member or not (safety rule 13.5). There are
 * at most {@link NodeId#MAX}. Owned by the loop.
 */
public final class PeerQueues {
  private final class Queue {
    final Lane<PeerMessage> messages = new Lane<>(config.maxPeerMessages(), config.maxPeerBytes());
    boolean isArriving;
    boolean linkLost;
  }

  private final NodeConfig config;
  private final SortedMap<NodeId, Queue> queues = new TreeMap<>();
  private List<NodeId> senders = List.of();

  PeerQueues(NodeConfig config) {
    this.config = config;
  }

  boolean offer(NodeId peer, PeerMessage message, int sizeBytes) {
    return queueOf(peer).messages.offer(message, sizeBytes);
  }

  void arriving(NodeId peer) {
    queueOf(peer).isArriving = true;
  }

  /** Whether a part of a long message has arrived since the last call. */
  public boolean takeArriving(NodeId peer) {
    Queue queue = queues.get(peer);
    if (queue == null || !queue.isArriving) {
      return false;
    }
    queue.isArriving = false;
    return true;
  }

  void linkLost(NodeId peer) {
    queueOf(peer).linkLost = true;
  }

  private Queue queueOf(NodeId peer) {
    Queue queue = queues.get(peer);
    if (queue == null) {
      queue = new Queue();
      queues.put(peer, queue);
      senders = List.copyOf(queues.keySet());
    }
    return queue;
  }

  /** The nodes that have a queue, in ascending order. */
  public List<NodeId> senders() {
    return senders;
  }

  public boolean takeLinkLost(NodeId peer) {
    Queue queue = queues.get(peer);
    if (queue == null || !queue.linkLost) {
      return false;
    }
    queue.linkLost = false;
    return true;
  }

  public int waitingFrom(NodeId peer) {
    Queue queue = queues.get(peer);
    return queue == null ? 0 : queue.messages.size();
  }

  public PeerMessage takeFrom(NodeId peer) {
    return Check.present(queueOf(peer).messages.take(), "a message is waiting").content();
  }

  /** Drops the peer's queue unless something is waiting in it. */
  public void dropIfIdle(NodeId peer) {
    Queue queue = queues.get(peer);
    if (queue != null && queue.messages.size() == 0 && !queue.linkLost) {
      queues.remove(peer);
      senders = List.copyOf(queues.keySet());
    }
  }
}
