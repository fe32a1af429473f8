package raftkv.spring.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import raftkv.client.Compare;
import raftkv.client.Lease;

/** How a fence follows its lease. */
class FenceTest {
  @Test
  void leaseInDoubtAfterASleepIsNeitherHeldNorLost() {
    AtomicBoolean isAlive = new AtomicBoolean(false);
    AtomicBoolean isLost = new AtomicBoolean();
    CompletableFuture<Lease.End> end = new CompletableFuture<>();
    Fence fence =
        Fence.of(
            new Fence.Hold("job", Compare.exists("job/1"), 1, isAlive::get, end), Runnable::run);
    fence.onLost(() -> isLost.set(true));

    assertThat(fence.isHeld()).isFalse();
    isAlive.set(true);
    assertThat(fence.isHeld()).isTrue();
    assertThat(isLost).isFalse();

    end.complete(Lease.End.CLOSED);
    assertThat(fence.isHeld()).isFalse();
    assertThat(isLost).isTrue();
  }
}
