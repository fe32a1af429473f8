package raftkv.state;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.ports.LimitBook;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.SetLimits;
import raftkv.state.model.TrimHistory;
import raftkv.state.store.History;

/**
 * The limits and the history of a state, for its node.
 *
 * @param liveBytes see {@link KvStateMachine#liveBytes}
 */
record LimitCommands(
    OnlineLimits limits, History history, long liveBytes, long sessionBytes, long floorBytes)
    implements LimitBook {
  @Override
  public long heapOf(NodeId member) {
    return limits.heaps().getOrDefault(member.value(), 0L);
  }

  @Override
  public long smallestHeap() {
    return limits.smallestHeap();
  }

  @Override
  public boolean exceedsQuota() {
    return liveBytes > limits.bound(Limit.DATA_BYTES);
  }

  @Override
  public long historyNanos() {
    return TimeUnit.MILLISECONDS.toNanos(limits.bound(Limit.HISTORY_MILLIS));
  }

  @Override
  public long oldestRevision() {
    return history.oldest();
  }

  @Override
  public long newestRevision() {
    return history.newest();
  }

  @Override
  public long newestBytes() {
    return history.newestBytes();
  }

  @Override
  public long historyBytes() {
    return history.sizeBytes();
  }

  @Override
  public long bytesWithoutHistory() {
    return liveBytes + sessionBytes;
  }

  @Override
  public long historyHeapBytes() {
    return history.heapBytes();
  }

  @Override
  public long oldestWithin(long totalBytes, long heapBytes) {
    return history.oldestWithin(totalBytes, heapBytes);
  }

  @Override
  public long oneTrimTowards(long oldestRevision) {
    return history.oneTrimTowards(oldestRevision);
  }

  @Override
  public @Nullable Bytes droppedDeletes() {
    return history.current().droppedDeletes.encode();
  }

  @Override
  public boolean mergeDroppedDeletes(Bytes table) {
    return history.current().droppedDeletes.merge(table);
  }

  @Override
  public Bytes reportCommand(NodeId member, long heapBytes) {
    return CommandCodec.encode(new SetLimits(OnlineLimits.ofHeap(member.value(), heapBytes)));
  }

  @Override
  public Bytes trimCommand(long oldestRevision) {
    return CommandCodec.encode(new TrimHistory(oldestRevision));
  }
}
