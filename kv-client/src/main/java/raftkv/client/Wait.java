package raftkv.client;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A way to wait for a future, on the clock of the thread that waits. */
interface Wait<E extends Exception> {
  Wait<InterruptedException> INTERRUPTIBLY = Wait::interruptibly;

  /** An interrupt does not end the wait, and is still pending afterwards. */
  Wait<RuntimeException> UNINTERRUPTIBLY = Wait::uninterruptibly;

  /** Returns whether the future has completed, in any way. */
  boolean until(CompletableFuture<?> future, long nanos) throws E;

  private static boolean interruptibly(CompletableFuture<?> future, long nanos)
      throws InterruptedException {
    try {
      future.get(nanos, TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException | CancellationException | TimeoutException noResult) {
      return future.isDone();
    }
  }

  private static boolean uninterruptibly(CompletableFuture<?> future, long nanos) {
    long deadline = System.nanoTime() + nanos;
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return interruptibly(future, deadline - System.nanoTime());
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
