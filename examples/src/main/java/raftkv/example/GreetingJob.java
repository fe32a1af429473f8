package raftkv.example;

import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import raftkv.client.KvClient;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.spring.ConfigChangedEvent;
import raftkv.spring.LiveConfig;
import raftkv.spring.lock.Fence;
import raftkv.spring.lock.KvLock;
import raftkv.spring.lock.KvLockRegistry;

/** Writes the current greeting to the store once a second, on the instance that has the lock. */
@Component
class GreetingJob {
  static final String LOCK = "greeter";
  static final String OUTPUT = "example/last-greeting";

  private static final Log LOG = LogFactory.getLog(GreetingJob.class);

  private final KvClient client;
  private final KvLock lock;
  private final Supplier<Greeting> greeting;

  GreetingJob(KvClient client, KvLockRegistry locks, LiveConfig config) {
    this.client = client;
    this.lock = locks.obtain(LOCK);
    this.greeting = config.bind(Greeting.class);
  }

  @Scheduled(fixedDelay = 1000)
  void run() {
    lock.fenceIfHeld().ifPresent(this::greet);
  }

  private void greet(Fence fence) {
    String text = greeting.get().text() + " from token " + fence.token();
    // This process could be paused here, and lose the lock. The guard then rejects the write.
    Txn write = Txn.when(fence.guard()).then(TxnOperation.put(OUTPUT, text));
    LOG.info((client.txn(write).succeeded() ? "Wrote: " : "Too late to write: ") + text);
  }

  /** Runs on the thread that has just acquired the lock. */
  @EventListener(OnGrantedEvent.class)
  void onElected() {
    Fence fence = lock.fence();
    LOG.info("Leading with token " + fence.token());
    fence.onLost(() -> LOG.info("No longer leading with token " + fence.token()));
  }

  @EventListener(ConfigChangedEvent.class)
  void onConfigChanged() {
    LOG.info("The greeting is now: " + greeting.get().text());
  }
}
