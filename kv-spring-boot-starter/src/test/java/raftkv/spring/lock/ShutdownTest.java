package raftkv.spring.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.spring.lock.Locks.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import raftkv.client.Txn;
import raftkv.spring.RaftKvAutoConfiguration;
import raftkv.testing.KvClusterExtension;

/** Closes an application while the job of Spring Integration's leader runs. */
class ShutdownTest {
  @RegisterExtension static final KvClusterExtension KV = Locks.oneNode();

  static final class Application {
    final CompletableFuture<Void> revoked = new CompletableFuture<>();

    @Bean
    @SuppressWarnings("rawtypes") // As in Spring Integration 6.
    LockRegistryLeaderInitiator initiator(LockRegistry locks) {
      return new LockRegistryLeaderInitiator(locks, new DefaultCandidate("id", "job"));
    }

    @EventListener(OnRevokedEvent.class)
    void onRevoked() {
      revoked.complete(null);
    }
  }

  /** A scheduler waits for its tasks when it is stopped, or only when it is destroyed. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLockOutlastsTheJobAndItsOwnerIsToldBeforeTheRelease(boolean waitsWhenDestroyed) {
    CompletableFuture<Void> waited = new CompletableFuture<>();
    ThreadPoolTaskScheduler scheduler = schedulerThatReports(waited, waitsWhenDestroyed);
    List<String> events = new CopyOnWriteArrayList<>();
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(RaftKvAutoConfiguration.class, KvLockAutoConfiguration.class))
        .withPropertyValues("raftkv.endpoints=" + KV.cluster().endpoint(1), "raftkv.timeout=1m")
        .withPropertyValues("raftkv.lock.ttl=1h")
        .withInitializer(context -> register(context, scheduler))
        .withUserConfiguration(Application.class)
        .run(context -> {
          KvLock lock = context.getBean(KvLocks.class).obtain("job");
          await().until(() -> lock.fenceIfHeld().isPresent());
          Fence fence = lock.fenceIfHeld().orElseThrow();
          Runnable removed = () -> events.add("removed callback");
          fence.onLost(removed);
          fence.onLost(() -> events.add("told, locked: " + isLocked(fence)));
          fence.removeOnLost(removed);
          CompletableFuture<Void> revoked = context.getBean(Application.class).revoked;
          scheduler.execute(() -> {
            events.add("job begins");
            CompletableFuture.allOf(revoked, waited).join();
            events.add("job ends, locked: " + (fence.isHeld() && isLocked(fence)));
          });
          await().until(() -> events.contains("job begins"));
        });
    assertThat(events)
        .containsExactly("job begins", "job ends, locked: true", "told, locked: true");
    assertThat(KV.client().leaderOf("locks/job")).isNull();
  }

  /** Registered before the lock registry, it would be destroyed after it. */
  private static void register(
      ConfigurableApplicationContext context, ThreadPoolTaskScheduler scheduler) {
    ((GenericApplicationContext) context)
        .registerBean("scheduler", ThreadPoolTaskScheduler.class, () -> scheduler);
  }

  @SuppressWarnings("serial")
  private static ThreadPoolTaskScheduler schedulerThatReports(
      CompletableFuture<Void> waited, boolean waitsWhenDestroyed) {
    ThreadPoolTaskScheduler scheduler =
        new ThreadPoolTaskScheduler() {
          @Override
          public void destroy() {
            waited.complete(null);
            super.destroy();
          }
        };
    scheduler.setWaitForTasksToCompleteOnShutdown(waitsWhenDestroyed);
    scheduler.setAwaitTerminationSeconds(60);
    if (!waitsWhenDestroyed) {
      waited.complete(null);
    }
    return scheduler;
  }

  private static boolean isLocked(Fence fence) {
    return KV.client().txn(Txn.when(fence.guard())).succeeded();
  }
}
