package raftkv.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClosedLoopTest {
  private static final long STALL_NANOS = 300_000_000;
  private static final Failure REFUSED = new Failure("REFUSED");

  private final ExecutorService server = Executors.newSingleThreadExecutor();

  @AfterEach
  void close() {
    server.shutdown();
  }

  @Test
  void theMeasuredTimeIncludesAStall() throws InterruptedException {
    AtomicInteger served = new AtomicInteger();
    ClosedLoop.Source stallsOnce =
        ending ->
            server.execute(() -> {
              if (served.incrementAndGet() == 200) {
                stall();
              }
              ending.ended(null);
            });

    Recorder.Result result = ClosedLoop.run(stallsOnce, 4, Limit.ofOperations(1_000));

    assertThat(result.answered()).isEqualTo(1_000);
    assertThat(result.nanos()).isGreaterThan(STALL_NANOS);
  }

  private static void stall() {
    long end = System.nanoTime() + STALL_NANOS;
    for (long left = STALL_NANOS; left > 0; left = end - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  @Test
  void failuresAreCountedByReason() throws InterruptedException {
    ClosedLoop.Source refuses = ending -> server.execute(() -> ending.ended(REFUSED));

    Recorder.Result result = ClosedLoop.run(refuses, 4, Limit.ofOperations(100));

    assertThat(result.answered()).isZero();
    assertThat(result.errors()).containsExactly(entry("REFUSED", 100L));
  }

  @Test
  void immediateFailuresDoNotOverflowTheStack() throws InterruptedException {
    Recorder.Result result =
        ClosedLoop.run(ending -> ending.ended(REFUSED), 4, Limit.ofOperations(200_000));

    assertThat(result.errors()).containsEntry("REFUSED", 200_000L);
  }
}
