package raftkv.e2e.limits;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.stream.IntStream;

/** Runs blocking clients at the same time, each in a thread of its own. */
final class Simultaneously {
  private Simultaneously() {}

  /** What the client with a number does. */
  interface Client<T> {
    T run(int number) throws Exception;
  }

  /** Returns the results in the order of the clients' numbers, or throws the first failure. */
  static <T> List<T> call(int clients, Client<T> client) {
    CyclicBarrier start = new CyclicBarrier(clients);
    List<CompletableFuture<T>> results = new ArrayList<>();
    for (int number : IntStream.range(0, clients).toArray()) {
      CompletableFuture<T> result = new CompletableFuture<>();
      results.add(result);
      Runnable task =
          () -> {
            try {
              start.await();
              result.complete(client.run(number));
            } catch (Exception | AssertionError failure) {
              result.completeExceptionally(failure);
            }
          };
      new Thread(task, "client-" + number).start();
    }
    return results.stream().map(CompletableFuture::join).toList();
  }
}
