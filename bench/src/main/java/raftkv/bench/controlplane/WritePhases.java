package raftkv.bench.controlplane;

import io.grpc.ClientCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import raftkv.bench.machine.Allocation;
import raftkv.bench.machine.Machine;
import raftkv.bench.machine.Spent;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;

/** The phases that measure writes and their events on a healthy cluster. */
record WritePhases(Cluster cluster, Figures figures) {
  private static final int PUTS_PER_BATCH = 128;
  private static final int BYTES_PER_BATCH = 256 << 10;
  private static final int KEYS_PER_DELETE = 5_000;
  private static final int WATCHERS = 3;
  private static final int WATCH_TIMEOUT_SECONDS = 60;

  void cold() {
    int keys = cluster.pods.count() + cluster.settings.coldWrites;
    try (Writers writers = Writers.creating(cluster.client, cluster.pods, keys, 1)) {
      cluster.await("the first writes", writers.done::isDone);
      writers.finish(figures);
    }
  }

  /** Memory is that of the largest node; CPU time is that of all nodes together. */
  void none(int seconds) {
    Spent.Look before = cluster.counters();
    cluster.runUntil(seconds, () -> false);
    figures.put(
        "server CPU ms/s", before.until(cluster.counters()).serverCpuSeconds() * 1e3 / seconds);
    long anonymousMib =
        cluster.nodes.pids().stream().mapToLong(Machine::anonymousMib).max().orElseThrow();
    figures.put("final RssAnon MiB", (double) anonymousMib);
  }

  void load(Size size) {
    Pods pods = cluster.pods;
    int leader = cluster.leader();
    cluster.client.useOnly(id -> id == leader);
    int batch = Math.max(1, Math.min(PUTS_PER_BATCH, BYTES_PER_BATCH / pods.valueBytes));
    try (Writers writers = Writers.creating(cluster.client, pods, size.keys(), batch)) {
      cluster.await("the load", writers.done::isDone);
      writers.finish(figures);
      figures.put("keys", pods.count());
      boolean full = pods.count() < size.keys();
      if (full != size.isFull()) {
        figures.fail(full ? "the store is full" : "the store is still not full");
      }
      if (full) {
        // A full store would reject the updates of the following phases.
        delete(pods.count() - pods.count() / 100, writers.keysSent());
      }
    }
  }

  private void delete(int from, int to) {
    cluster.pods.truncate(from);
    for (int first = from; first < to; first += KEYS_PER_DELETE) {
      DeleteRangeRequest request =
          DeleteRangeRequest.newBuilder()
              .setKey(Pods.key(first))
              .setRangeEnd(Pods.key(first + KEYS_PER_DELETE))
              .build();
      cluster.client.send(cluster.client.next(), KVGrpc.getDeleteRangeMethod(), request).join();
    }
  }

  /** The counters of allocation are read outside of the timed part, because that takes a while. */
  void updatesWithAllocation(int seconds) throws IOException {
    List<Long> jvms = cluster.nodes.isEtcd() ? List.of() : cluster.nodes.pids();
    long before = Allocation.bytesOf(jvms);
    long updates = updates(seconds);
    if (!jvms.isEmpty()) {
      figures.put("allocated KB/update", (Allocation.bytesOf(jvms) - before) / 1e3 / updates);
    }
  }

  /** Returns the number of updates. */
  private long updates(int seconds) {
    int compactions = cluster.compactor.compactions();
    int rate = cluster.settings.rate;
    long updates = watched(seconds, rate);
    if (updates < 0.95 * rate * seconds) {
      figures.note("did not sustain " + rate + " updates/s");
    }
    figures.put("compactions", cluster.compactor.compactions() - compactions);
    figures.put("live MB", cluster.pods.count() / Figures.MB * cluster.pods.valueBytes);
    figures.put("uncompacted MB", cluster.compactor.uncompactedBytes() / Figures.MB);
    return updates;
  }

  private long watched(int seconds, int rate) {
    List<Watcher> watchers = Stream.generate(Watcher::new).limit(WATCHERS).toList();
    List<ClientCall<?, ?>> streams = new ArrayList<>();
    try {
      watchers.forEach(
          watcher -> streams.add(watcher.start(cluster.client.channel(cluster.client.next()))));
      awaitRevision(watchers, 0);
      return measure(seconds, watchers, rate == 0 ? Writers.UNLIMITED : Writers.perSecond(rate));
    } finally {
      streams.forEach(stream -> stream.cancel("the phase is over", null));
    }
  }

  private long measure(int seconds, List<Watcher> watchers, LongSupplier allowance) {
    Spent.Look before = cluster.counters();
    long start = System.nanoTime();
    try (Writers writers = Writers.updating(cluster.client, cluster.pods, allowance)) {
      cluster.runUntil(seconds, writers.done::isDone);
      Writers.Totals writes = writers.finish(figures);
      long stopped = System.nanoTime();
      awaitRevision(watchers, writes.lastRevision());
      figures.put("watch lag s", Figures.secondsSince(stopped));
      figures.put(
          "events/s",
          watchers.stream().mapToLong(Watcher::events).sum() / Figures.secondsSince(start));
      reportCosts(before.until(cluster.counters()), (double) writes.written());
      if (!watchers.stream()
          .allMatch(watcher -> watcher.isComplete(writes, cluster.pods.valueBytes))) {
        figures.fail("a watcher's events differ from the acknowledged writes");
      }
      return writes.written();
    }
  }

  private void awaitRevision(List<Watcher> watchers, long revision) {
    cluster.await(
        "the watchers",
        WATCH_TIMEOUT_SECONDS,
        () -> watchers.stream().allMatch(watcher -> watcher.hasReached(revision)));
  }

  /** CPU time is that of all nodes together; device bytes are per node. */
  private void reportCosts(Spent spent, double updates) {
    figures.put("server CPU us/update", spent.serverCpuSeconds() * 1e6 / updates);
    figures.put("client CPU us/update", spent.clientCpuSeconds() * 1e6 / updates);
    figures.put("other CPU us/update", spent.otherCpuSeconds() * 1e6 / updates);
    figures.put(
        "device bytes/byte",
        spent.diskBytes() / (updates * cluster.pods.valueBytes * cluster.nodes.ids().size()));
  }
}
