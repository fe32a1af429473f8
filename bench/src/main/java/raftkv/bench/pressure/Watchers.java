package raftkv.bench.pressure;

import io.grpc.ClientCall;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Counts the events of a group of watches, numbered from 0. Thread-safe. */
public final class Watchers implements AutoCloseable {
  private final Queue<ClientCall<?, ?>> streams = new ConcurrentLinkedQueue<>();

  // Guarded by this.
  private final long[] events;
  private final long[] lastRevisions;
  private final BitSet created = new BitSet();
  private long totalEvents;
  private @Nullable Throwable failure;

  Watchers(int count) {
    events = new long[count];
    lastRevisions = new long[count];
  }

  void add(ClientCall<?, ?> stream) {
    streams.add(stream);
  }

  /** Records a response with the revision of each event. The first response confirms a watch. */
  synchronized void onResponse(int watch, List<Long> revisions) {
    created.set(watch);
    for (long revision : revisions) {
      if (revision < lastRevisions[watch]) {
        onFailure(new IllegalStateException("revision " + revision + " is out of order"));
      }
      lastRevisions[watch] = revision;
    }
    events[watch] += revisions.size();
    totalEvents += revisions.size();
    notifyAll();
  }

  synchronized void onFailure(Throwable cause) {
    if (failure == null) {
      failure = cause;
    }
    notifyAll();
  }

  /** Waits until the node has confirmed every watch. Throws if one has ended. */
  public synchronized Watchers awaitCreated() {
    await(() -> created.cardinality() == events.length);
    return this;
  }

  /** Waits until each watch has received exactly that many events. Throws if one has ended. */
  public synchronized void awaitEvents(long each) {
    await(() -> totalEvents >= each * events.length);
    if (Arrays.stream(events).anyMatch(count -> count != each)) {
      throw new IllegalStateException("expected " + each + " events per watch: " + this);
    }
  }

  private void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(Calls.TIMEOUT_SECONDS);
    while (failure == null && !condition.getAsBoolean()) {
      long remaining = deadline - System.nanoTime();
      if (remaining <= 0) {
        throw new IllegalStateException("timed out: " + this);
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, remaining);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(e);
      }
    }
    if (failure != null) {
      throw new IllegalStateException("a watch failed: " + this, failure);
    }
  }

  @Override
  public void close() {
    streams.forEach(stream -> stream.cancel("closed", null));
  }

  @Override
  public synchronized String toString() {
    return created.cardinality()
        + " of "
        + events.length
        + " watches created, "
        + totalEvents
        + " events";
  }
}
