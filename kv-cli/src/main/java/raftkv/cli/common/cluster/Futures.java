package raftkv.cli.common.cluster;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import raftkv.client.KvException;

/** Waits for the answer to a request. */
public final class Futures {
  private Futures() {}

  /**
   * Returns the answer.
   *
   * @throws KvException if the request failed
   */
  public static <A> A on(CompletableFuture<A> future) {
    try {
      return future.join();
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof KvException why) {
        throw why;
      }
      throw failed;
    }
  }

  /** Returns the answer, or null if the request failed. */
  public static <A> @Nullable A orNull(CompletableFuture<A> future) {
    try {
      return on(future);
    } catch (KvException noAnswer) {
      return null;
    }
  }

  /** Waits until the future completes in any way, or the time is up. */
  public static void await(CompletableFuture<?> future, Duration limit)
      throws InterruptedException {
    try {
      future.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException notSuccessful) {
      // The caller examines the future.
    }
  }
}
