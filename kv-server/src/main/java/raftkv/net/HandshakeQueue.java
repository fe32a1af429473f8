package raftkv.net;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.util.concurrent.Ticker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.net.inbound.ClientLane;

/**
 * The order in which keys are exchanged for incoming connections. What has begun is finished first,
 * and then the newest connection comes next.
 *
 * <p>In the order of their arrival, a queue that is longer than the callers' patience would only
 * serve callers that are about to give up, and their next attempts would keep it that long. It
 * would hold up the other members too, which dial in again when a link is lost.
 */
final class HandshakeQueue {
  /** So that newcomers get in, however many clients wait. */
  private static final long MAX_YIELD_NANOS = 250_000_000;

  /** The same on a fast machine: a yield takes at most this many times as long as its step. */
  private static final int MAX_YIELD_FACTOR = 8;

  private final Executor thread;
  private final Deque<Step> begun = new ArrayDeque<>();
  private final Deque<Step> arrived = new ArrayDeque<>();

  /** A part of the handshake on that connection. */
  private record Step(Channel connection, Runnable work) {}

  /** Exchanges keys on that thread. */
  HandshakeQueue(Executor thread) {
    this.thread = thread;
  }

  /** For the handshake on one connection. */
  Executor of(Channel connection) {
    return new Executor() {
      private boolean hasBegun;

      @Override
      public void execute(Runnable work) {
        add(new Step(connection, work), hasBegun);
        hasBegun = true;
        thread.execute(HandshakeQueue.this::runNext);
      }
    };
  }

  private synchronized void add(Step step, boolean hasBegun) {
    if (hasBegun) {
      begun.addLast(step);
    } else {
      dropLeft();
      arrived.addFirst(step);
    }
  }

  /** The oldest give up first. Under a load that never ends, nobody else would remove them. */
  private void dropLeft() {
    for (Step oldest = arrived.peekLast();
        oldest != null && !oldest.connection().isActive();
        oldest = arrived.peekLast()) {
      arrived.removeLast();
    }
  }

  private void runNext() {
    Step step = next();
    // Nobody waits for the rest of a handshake whose caller has left.
    if (step != null && step.connection().isActive()) {
      Ticker clock = step.connection().eventLoop().ticker();
      long start = clock.nanoTime();
      step.work().run();
      long nanos = Math.min(MAX_YIELD_NANOS, MAX_YIELD_FACTOR * (clock.nanoTime() - start));
      yieldToQuietClients(step.connection(), nanos);
    }
  }

  /** Under a CPU quota, a herd's handshakes would leave the network threads too little of it. */
  private void yieldToQuietClients(Channel connection, long maxNanos) {
    if (isEmpty()) {
      return;
    }
    CountDownLatch served = new CountDownLatch(1);
    ClientLane.afterQuietClients(connection, served::countDown);
    try {
      var _ = served.await(maxNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean isEmpty() {
    return begun.isEmpty() && arrived.isEmpty();
  }

  private synchronized @Nullable Step next() {
    return begun.isEmpty() ? arrived.pollFirst() : begun.pollFirst();
  }
}
