package raftkv.boot;

import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.ports.MemoryPlan;
import raftkv.ports.StreamHeap;
import raftkv.ports.ValueStore;
import raftkv.ports.Worker;
import raftkv.service.KvService;
import raftkv.service.OutboundBudget;
import raftkv.service.lock.LockService;
import raftkv.service.watch.WatchLimits;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.KvStateMachine;

/**
 * What serves the clients of one node, behind every API (ADR 88). A node has exactly one: its parts
 * share one outbound budget, and a starting watch must see every write of its node (safety rule
 * 9.4). Used on the loop.
 */
public final class RequestLayer {
  /**
   * The limits of a request layer.
   *
   * @param outbound the memory for responses and watch events
   * @param readWorkPerTurn larger reads go to the read worker
   * @param queuedLoads the number of reads that may wait for values from the disk
   * @param lockKeys the number of keys that all lines of locks and elections may have
   */
  public record Limits(
      OutboundBudget.Limits outbound,
      KvService.Writes writes,
      long readWorkPerTurn,
      int queuedLoads,
      WatchLimits watches,
      int lockKeys) {
    /** The production limits for a heap, and an outbound budget, of these sizes. */
    public static Limits of(long heapBytes, long outboundBytes) {
      return new Limits(
          OutboundBudget.Limits.of(outboundBytes, MemoryPlan.requestQueue(heapBytes)),
          KvService.Writes.forHeap(heapBytes),
          KvService.READ_WORK_PER_TURN,
          MemoryPlan.waitingRequests(heapBytes),
          WatchLimits.forHeap(heapBytes),
          LockService.maxKeys(heapBytes));
    }

    public Limits withOutbound(OutboundBudget.Limits other) {
      return new Limits(other, writes, readWorkPerTurn, queuedLoads, watches, lockKeys);
    }

    public Limits withWrites(KvService.Writes other) {
      return new Limits(outbound, other, readWorkPerTurn, queuedLoads, watches, lockKeys);
    }

    public Limits withReadWorkPerTurn(long other) {
      return new Limits(outbound, writes, other, queuedLoads, watches, lockKeys);
    }

    public Limits withWatches(WatchLimits other) {
      return new Limits(outbound, writes, readWorkPerTurn, queuedLoads, other, lockKeys);
    }

    public Limits withLockKeys(int other) {
      return new Limits(outbound, writes, readWorkPerTurn, queuedLoads, watches, other);
    }
  }

  private final Requests requests;
  private final KvService service;
  private final WatchRegistry watches;
  private final LockService locks;

  /** Creates the layer above a node. Only {@link Node} and tests with a scripted node call this. */
  public RequestLayer(
      Requests requests,
      KvStateMachine machine,
      EventLoop loop,
      ValueStore values,
      Worker readWorker,
      Limits limits,
      StreamHeap heap) {
    this.requests = requests;
    this.service =
        new KvService(
            requests,
            machine,
            loop,
            new OutboundBudget(loop, limits.outbound()),
            new KvService.Reads(values, readWorker, limits.readWorkPerTurn(), limits.queuedLoads()),
            limits.writes());
    this.watches = new WatchRegistry(service, requests, machine, loop, limits.watches(), heap);
    this.locks = new LockService(service, machine, watches, loop, limits.lockKeys());
  }

  /** The node below, for requests that do not pass this layer, such as that for its status. */
  public Requests requests() {
    return requests;
  }

  public KvService service() {
    return service;
  }

  public WatchRegistry watches() {
    return watches;
  }

  public LockService locks() {
    return locks;
  }
}
