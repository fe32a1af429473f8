package raftkv.node.requests;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.MemoryPlan;

/**
 * Writes that the leader holds back while it is behind, in arrival order and bounded in number and
 * size (ADR 53). Writes that return entries have a queue of their own, so that plain puts do not
 * wait for their response budget. A third queue comes before both: it has the writes whose values
 * are being loaded, and all that arrived after them. Owned by the loop.
 */
final class HeldWrites {
  /** Writes up to this size may use a reserve, so that large ones cannot crowd them out. */
  private static final int SMALL_BYTES = 4 << 10;

  private final NodeConfig config;
  private final long maxBytes;
  private final SequencedSet<WriteCall> plain = new LinkedHashSet<>();
  private final SequencedSet<WriteCall> returningEntries = new LinkedHashSet<>();
  private final SequencedSet<WriteCall> forValues = new LinkedHashSet<>();
  private long bytes;

  HeldWrites(NodeConfig config) {
    this.config = config;
    this.maxBytes =
        Math.min(config.maxQueuedBytes(), MemoryPlan.heldWrites(config.snapshots().heapBytes()));
  }

  boolean isEmpty() {
    return plain.isEmpty() && returningEntries.isEmpty() && forValues.isEmpty();
  }

  boolean anyWaitsForValues() {
    return !forValues.isEmpty();
  }

  boolean waitsForValues(WriteCall call) {
    return forValues.contains(call);
  }

  /** The oldest write that a new one with an answer of this size must not overtake, or null. */
  @Nullable WriteCall ahead(int answerBytes) {
    SequencedSet<WriteCall> queue = queueFor(answerBytes);
    return queue.isEmpty() ? null : queue.getFirst();
  }

  boolean offerForValues(WriteCall call) {
    return offer(call, forValues);
  }

  boolean offer(WriteCall call, int answerBytes) {
    return offer(call, queueFor(answerBytes));
  }

  /** Adds the write if it fits. Half of the node's open requests stay available to reads. */
  private boolean offer(WriteCall call, SequencedSet<WriteCall> queue) {
    int size = call.command().length();
    long limit = size <= SMALL_BYTES ? maxBytes + maxBytes / 8 : maxBytes;
    int count = plain.size() + returningEntries.size() + forValues.size();
    if (count > 0 && (bytes + size > limit || count >= config.maxOpenRequests() / 2)) {
      return false;
    }
    queue.add(call);
    bytes += size;
    return true;
  }

  void remove(WriteCall call) {
    if (plain.remove(call) || returningEntries.remove(call) || forValues.remove(call)) {
      bytes -= call.command().length();
    }
  }

  /**
   * Routes the oldest writes of each queue until one is held again.
   *
   * @return whether it stopped at the limits of a turn instead
   */
  boolean release(Consumer<WriteCall> route) {
    boolean morePlain = release(plain, route);
    boolean moreReturning = release(returningEntries, route);
    return release(forValues, route) || morePlain || moreReturning;
  }

  private boolean release(SequencedSet<WriteCall> queue, Consumer<WriteCall> route) {
    long released = 0;
    for (int count = 0; !queue.isEmpty(); count++) {
      if (count == config.maxTurnRequests() || released >= config.maxTurnBytes()) {
        return true;
      }
      WriteCall oldest = queue.getFirst();
      route.accept(oldest);
      if (oldest.state() != WriteCall.State.HELD) {
        remove(oldest);
      } else if (queue.contains(oldest)) {
        return false;
      }
      released += oldest.command().length();
    }
    return false;
  }

  /** A copy of all held writes. */
  List<WriteCall> calls() {
    return Stream.of(plain, returningEntries, forValues).flatMap(Set::stream).toList();
  }

  private SequencedSet<WriteCall> queueFor(int answerBytes) {
    return answerBytes == 0 ? plain : returningEntries;
  }
}
