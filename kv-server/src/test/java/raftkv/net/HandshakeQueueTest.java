package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class HandshakeQueueTest {
  /** What the thread has been asked for. It is busy until {@link #runAll}. */
  private final List<Runnable> thread = new ArrayList<>();

  private final HandshakeQueue queue = new HandshakeQueue(thread::add);
  private final List<String> done = new ArrayList<>();

  @Test
  void newestConnectionIsNextOnceWhatHasBegunIsFinished() {
    Executor first = queue.of(new EmbeddedChannel());
    first.execute(() -> done.add("first"));
    runAll();
    queue.of(new EmbeddedChannel()).execute(() -> done.add("old"));
    queue.of(new EmbeddedChannel()).execute(() -> done.add("new"));
    first.execute(() -> done.add("rest of the first"));

    runAll();

    assertThat(done).containsExactly("first", "rest of the first", "new", "old");
  }

  @Test
  void callersWhoHaveLeftAreSkipped() {
    EmbeddedChannel oldest = new EmbeddedChannel();
    EmbeddedChannel newest = new EmbeddedChannel();
    queue.of(oldest).execute(() -> done.add("oldest"));
    oldest.finish();
    queue.of(new EmbeddedChannel()).execute(() -> done.add("still there"));
    queue.of(newest).execute(() -> done.add("newest"));
    newest.finish();

    runAll();

    assertThat(done).containsExactly("still there");
  }

  private void runAll() {
    thread.forEach(Runnable::run);
    thread.clear();
  }
}
