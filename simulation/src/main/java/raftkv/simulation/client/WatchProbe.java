package raftkv.simulation.client;

import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.raft.Xoshiro256;
import raftkv.service.watch.ClientWatch;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.KeyRange;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Selection;

/**
 * A client that creates a watch from now, and writes through the same node without waiting for it.
 * It leaves once {@link WatchFromNow} has checked the start.
 */
public final class WatchProbe {
  private static final long PATIENCE_NANOS = 5 * Timeline.SECOND;
  private static final ClientWatch.Request REQUEST =
      new ClientWatch.Request(Selection.of(KeyRange.only(PlannedWrite.bytes("quiet"))), 0, false);

  private final SimClient.Dependencies shared;
  private final Watcher.Servers servers;
  private final WriteBurst writes;
  private final RandomGenerator random;
  private final ClusterChecker checker;

  /** A client that sends nothing yet. */
  public WatchProbe(
      SimClient.Dependencies shared,
      Watcher.Servers servers,
      WriteBurst writes,
      RandomGenerator random,
      ClusterChecker checker) {
    this.shared = shared;
    this.servers = servers;
    this.writes = writes;
    this.random = random;
    this.checker = checker;
  }

  /** Watches and writes once, through a random node. */
  public void send() {
    NodeWatches node = servers.any();
    if (node != null) {
      Start start = new Start(node);
      start.check = start.stream.createFromNow(REQUEST, start, checker);
      writes.begin(node.id(), (int) Xoshiro256.between(random, 1, 2), Timeline.MILLI);
      shared.timeline().after(PATIENCE_NANOS, start.stream::close);
    }
  }

  /** Nothing changes the watched key, so only the first call matters. */
  private final class Start implements ClientWatch.Receiver {
    final NodeWatches.Stream stream;
    @Nullable WatchFromNow check;

    Start(NodeWatches node) {
      this.stream =
          node
          .new Stream(ClientNetwork.OPERATOR, checker.committed().reference(), () -> 0, () -> {});
    }

    @Override
    public void started(long from, boolean available) {
      Objects.requireNonNull(check).started(from);
      if (check.wasOvertaken()) {
        shared.eventCounts().count(EventCounts.Kind.WATCH_OVERTAKEN);
      }
      stream.close();
    }

    @Override
    public void events(Batch batch) {}

    @Override
    public void progress(long through) {}

    @Override
    public void compacted(long oldest) {}

    @Override
    public void undeliverable(Refusal refusal) {}
  }
}
