package raftkv.bench.controlplane;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import raftkv.proto.etcd.Compare;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.TxnResponse;

/**
 * Clients in a closed loop that run {@code if mod(key) = r then put else get}. They either create
 * keys in ascending order or update random ones. Thread-safe.
 */
final class Writers implements AutoCloseable {
  static final LongSupplier UNLIMITED = () -> Long.MAX_VALUE;

  private static final int CLIENTS = 64;
  private static final int BATCHES_IN_FLIGHT = 8;
  private static final long RESUME_MILLIS = 1;
  private static final double NANOS_PER_MILLI = 1e6;

  /**
   * The outcome so far.
   *
   * @param written acknowledged transactions whose comparison held
   * @param rejected transactions that failed or timed out, and may have been applied
   */
  record Totals(long written, long revisionSum, long lastRevision, long rejected) {}

  /** Consecutive keys that one transaction writes, and the version that it replaces. */
  private record Write(int first, int keys, int version, long sentNanos) {}

  /** Completes after the last response. Fails if a response had wrong data. */
  final CompletableFuture<Totals> done = new CompletableFuture<>();

  private final Client client;
  private final Pods pods;
  private final LongSupplier allowance;
  private final boolean creates;
  private final int batch;
  private final int end;
  private final SplittableRandom random = new SplittableRandom();
  private final Queue<Integer> retries = new ArrayDeque<>();
  private final Histogram latencies = new Histogram(3);
  private final long startNanos = System.nanoTime();
  private long lastResponseNanos = startNanos;
  private int nextKey;
  private int inFlight;
  private long written;
  private long revisionSum;
  private long lastRevision;
  private long rejected;
  private String firstError = "";
  private boolean resumeScheduled;
  private boolean stopped;
  private boolean full;

  private Writers(
      Client client, Pods pods, LongSupplier allowance, boolean creates, int end, int batch) {
    this.client = client;
    this.pods = pods;
    this.allowance = allowance;
    this.creates = creates;
    this.end = end;
    this.batch = batch;
    nextKey = pods.count();
  }

  /** Creates keys until there are that many or the store is full. Retries other failures. */
  static Writers creating(Client client, Pods pods, int keys, int batch) {
    Writers writers = new Writers(client, pods, UNLIMITED, true, keys, batch);
    writers.resumeLater();
    return writers;
  }

  /** Updates keys until stopped. The allowance is how many updates there may have been by now. */
  static Writers updating(Client client, Pods pods, LongSupplier allowance) {
    Writers writers = new Writers(client, pods, allowance, false, pods.count(), 1);
    writers.resumeLater();
    return writers;
  }

  /** An allowance that grows at a fixed rate from now on. */
  static LongSupplier perSecond(int rate) {
    long start = System.nanoTime();
    return () -> (long) (Figures.secondsSince(start) * rate);
  }

  private synchronized void resumeLater() {
    if (!resumeScheduled) {
      resumeScheduled = true;
      var unused = client.loop().schedule(this::resume, RESUME_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private synchronized void resume() {
    resumeScheduled = false;
    sendMore();
  }

  private void sendMore() {
    for (int idle = (batch == 1 ? CLIENTS : BATCHES_IN_FLIGHT) - inFlight;
        idle > 0 && hasWork();
        idle--) {
      if (written + inFlight >= allowance.getAsLong()) {
        resumeLater();
        return;
      }
      send(takeKey());
    }
    if (inFlight == 0 && !hasWork()) {
      done.complete(totals());
    }
  }

  private boolean hasWork() {
    return !stopped && (!creates || (!full && (nextKey < end || !retries.isEmpty())));
  }

  private int takeKey() {
    if (!creates) {
      return random.nextInt(end);
    }
    if (!retries.isEmpty()) {
      return retries.remove();
    }
    nextKey += batch;
    return nextKey - batch;
  }

  private void send(int first) {
    Write write =
        new Write(
            first,
            Math.min(batch, end - first),
            creates ? 0 : pods.version(first),
            System.nanoTime());
    ByteString key = Pods.key(first);
    RangeRequest.Builder get =
        batch == 1
            ? RangeRequest.newBuilder().setKey(key)
            : Pods.range(first, first + write.keys());
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(key)
                    .setTarget(Compare.CompareTarget.MOD)
                    .setModRevision(creates ? 0 : pods.revision(first)))
            .addFailure(RequestOp.newBuilder().setRequestRange(get));
    for (int number = first; number < first + write.keys(); number++) {
      PutRequest.Builder put =
          PutRequest.newBuilder()
              .setKey(Pods.key(number))
              .setValue(pods.value(number, write.version() + 1L));
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
    }
    inFlight++;
    var unused =
        client
            .send(client.next(), KVGrpc.getTxnMethod(), txn.build())
            .whenComplete((response, failure) -> onResponse(write, response, failure));
  }

  private synchronized void onResponse(
      Write write, TxnResponse response, @Nullable Throwable failure) {
    inFlight--;
    latencies.recordValue(System.nanoTime() - write.sentNanos());
    if (failure != null) {
      onFailure(write, String.valueOf(failure.getMessage()));
      return;
    }
    try {
      if (response.getSucceeded()) {
        onWritten(write, response.getHeader().getRevision());
      } else {
        onConflict(write, response.getResponses(0).getResponseRange().getKvsList());
      }
      sendMore();
    } catch (RuntimeException wrongData) {
      stopped = true;
      done.completeExceptionally(wrongData);
    }
  }

  private void onWritten(Write write, long revision) {
    lastResponseNanos = System.nanoTime();
    written++;
    revisionSum += revision;
    lastRevision = Math.max(lastRevision, revision);
    for (int i = 0; i < write.keys(); i++) {
      pods.record(write.first() + i, revision, write.version() + 1L);
    }
  }

  private void onConflict(Write write, List<KeyValue> current) {
    for (int i = 0; i < write.keys(); i++) {
      KeyValue found = i < current.size() ? current.get(i) : KeyValue.getDefaultInstance();
      pods.check(write.first() + i, write.version(), found);
      pods.record(write.first() + i, found.getModRevision(), found.getVersion());
    }
  }

  private void onFailure(Write write, String message) {
    if (rejected++ == 0) {
      firstError = message;
    }
    full |= message.contains("database space exceeded");
    if (creates) {
      retries.add(write.first());
    }
    resumeLater();
  }

  private Totals totals() {
    return new Totals(written, revisionSum, lastRevision, rejected);
  }

  /** The number after the last key that may have been created. */
  synchronized int keysSent() {
    return nextKey;
  }

  /** Stops, waits for the requests in flight, and reports rate and latency. */
  Totals finish(Figures figures) {
    close();
    Totals totals = done.join();
    synchronized (this) {
      figures.put("writes/s", written * 1e9 * batch / Math.max(1, lastResponseNanos - startNanos));
      figures.put("p50 ms", latencies.getValueAtPercentile(50) / NANOS_PER_MILLI);
      figures.put("p99 ms", latencies.getValueAtPercentile(99) / NANOS_PER_MILLI);
      figures.put("max ms", latencies.getMaxValue() / NANOS_PER_MILLI);
      figures.put(Figures.REJECTED, (double) rejected);
      if (rejected > 0) {
        figures.note("first error: " + firstError);
      }
    }
    return totals;
  }

  @Override
  public synchronized void close() {
    stopped = true;
    sendMore();
  }
}
