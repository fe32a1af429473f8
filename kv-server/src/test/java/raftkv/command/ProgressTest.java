package raftkv.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The progress lines of offline tools. */
final class ProgressTest {
  @Test
  void progressNeverExceedsAKnownTotal() {
    List<String> lines = new ArrayList<>();
    AtomicLong now = new AtomicLong();
    Progress progress = new Progress(lines::add, () -> now.addAndGet(Progress.INTERVAL_NANOS));

    progress.begin("scanning", 3_000_000);
    progress.advance(2_000_000);
    progress.advance(2_000_000);
    progress.begin("replaying", 0);
    progress.advance(5_000_000);

    assertThat(lines)
        .containsExactly("scanning: 2 MB of 3 MB", "scanning: 3 MB of 3 MB", "replaying: 5 MB");
  }
}
