package raftkv.bench.pressure;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Repeats a small request at a fixed rate, whether or not earlier ones have completed. Latency
 * counts from the time a request was due, so a stall shows in every request that it delays.
 */
public final class Bystander {
  /**
   * What the bystander saw.
   *
   * @param millis the latencies of all requests, including the failed ones
   */
  public record Result(DoubleSummaryStatistics millis, List<Status> failures) {}

  private record Sample(double millis, Status status) {}

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("bystander", true));
  private final Supplier<CompletableFuture<?>> request;
  private final long intervalNanos;
  private final long startNanos = System.nanoTime();

  /** Owned by the timer's thread until {@link #stop}. */
  private final List<CompletableFuture<Sample>> samples = new ArrayList<>();

  private Bystander(Duration interval, Supplier<CompletableFuture<?>> request) {
    this.request = request;
    this.intervalNanos = interval.toNanos();
  }

  /** Sends the first request now. The caller must call {@link #stop}. */
  public static Bystander start(Duration interval, Supplier<CompletableFuture<?>> request) {
    Bystander bystander = new Bystander(interval, request);
    bystander.timer.execute(bystander::send);
    return bystander;
  }

  private void send() {
    long due = startNanos + samples.size() * intervalNanos;
    samples.add(
        request
            .get()
            .handle((response, failure) ->
                new Sample(
                    (System.nanoTime() - due) / 1e6,
                    failure == null ? Status.OK : Status.fromThrowable(failure))));
    var _ =
        timer.schedule(this::send, due + intervalNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
  }

  /** Stops sending and waits for the requests in flight. */
  public Result stop() {
    CompletableFuture.runAsync(timer::shutdownNow, timer).join();
    List<Sample> all = samples.stream().map(CompletableFuture::join).toList();
    return new Result(
        all.stream().mapToDouble(Sample::millis).summaryStatistics(),
        all.stream().map(Sample::status).filter(status -> !status.isOk()).toList());
  }
}
