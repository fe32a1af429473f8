package raftkv.storage.values;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class ReadResourcesTest {
  private final ReadResources resources = new ReadResources();
  private final AtomicInteger ended = new AtomicInteger();

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void readsAreInFlightTogetherAndAllEndBeforeTheCallerGoesOn() {
    resources.use(task -> new Thread(task).start(), () -> 0);
    Phaser allBegun = new Phaser(ReadResources.DEPTH);
    Runnable read =
        () -> {
          allBegun.arriveAndAwaitAdvance();
          ended.incrementAndGet();
        };

    resources.runTogether(Collections.nCopies(ReadResources.DEPTH, read));

    assertThat(ended).hasValue(ReadResources.DEPTH);
  }

  @Test
  void callerDoesNotWaitForABusyPool() {
    List<Runnable> queued = new ArrayList<>();
    resources.use(queued::add, () -> 0);

    resources.runTogether(Collections.<Runnable>nCopies(3, ended::incrementAndGet));
    assertThat(ended).hasValue(3);

    queued.forEach(Runnable::run);
    assertThat(ended).hasValue(3);
  }
}
