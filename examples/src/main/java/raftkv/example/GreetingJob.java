package raftkv.example;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import raftkv.client.KvClient;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.spring.ConfigChangedEvent;
import raftkv.spring.LiveConfig;
import raftkv.spring.lock.Fence;
import raftkv.spring.lock.KvLeader;

/** Writes the current greeting to the store once a second, on the instance that leads. */
@Component
class GreetingJob {
  static final String OUTPUT = "example/last-greeting";

  private static final Log LOG = LogFactory.getLog(GreetingJob.class);

  private final KvClient client;
  private final KvLeader leader;
  private final Supplier<Greeting> greeting;

  GreetingJob(KvClient client, KvLeader leader, LiveConfig config) {
    this.client = client;
    this.leader = leader;
    this.greeting = config.bind(Greeting.class);
    leader.onElected(GreetingJob::onElected);
  }

  @Scheduled(fixedDelay = 1000)
  void run() {
    leader.runIfLeader(this::greet);
  }

  private void greet(Fence fence) {
    LOG.info("Working with token " + fence.token());
    // This stands for work, which ends early if the leadership is lost.
    CompletableFuture<Boolean> work = new CompletableFuture<>();
    fence.onLost(() -> work.complete(false));
    work.completeOnTimeout(true, greeting.get().duration().toMillis(), TimeUnit.MILLISECONDS)
        .join();

    String text = greeting.get().text() + " from token " + fence.token();
    // This process could be paused here, and lose the leadership. The guard then rejects the write.
    Txn write = Txn.when(fence.guard()).then(TxnOperation.put(OUTPUT, text));
    LOG.info((client.txn(write).succeeded() ? "Wrote: " : "Too late to write: ") + text);
  }

  private static void onElected(Fence fence) {
    LOG.info("Leading with token " + fence.token());
    fence.onLost(() -> LOG.info("No longer leading with token " + fence.token()));
  }

  @EventListener(ConfigChangedEvent.class)
  void onConfigChanged() {
    LOG.info("The greeting is now: " + greeting.get().text());
  }
}
