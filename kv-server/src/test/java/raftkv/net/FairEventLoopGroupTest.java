package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Netty looks at its timers only after it has polled the network, so a timer shows when it did. */
@Timeout(30)
class FairEventLoopGroupTest {
  private long chained;

  @Test
  void endlessChainOfTasksYields() {
    try (NettyLoop netty = new NettyLoop("fair")) {
      ScheduledExecutorService loop = netty.executor();
      CompletableFuture<Long> beforePoll = new CompletableFuture<>();
      loop.execute(() -> {
        var _ = loop.schedule(() -> beforePoll.complete(chained), 0, TimeUnit.SECONDS);
        chain(loop, beforePoll);
      });

      // A whole second has millions. A slower machine only lowers the count.
      assertThat(beforePoll.join()).isLessThan(500_000);
    }
  }

  private void chain(ScheduledExecutorService loop, CompletableFuture<?> until) {
    chained++;
    if (!until.isDone()) {
      loop.execute(() -> chain(loop, until));
    }
  }
}
