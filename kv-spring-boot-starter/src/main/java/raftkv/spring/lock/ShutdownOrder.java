package raftkv.spring.lock;

import java.util.Map;
import java.util.concurrent.Executor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

/**
 * Makes locks outlast the work that they protect while a context closes.
 *
 * <p>Spring stops a {@link LockRegistryLeaderInitiator} before the schedulers, so it unlocks while
 * the leader's job still runs. The registry therefore keeps the initiators' locks until it is
 * closed. It is closed after the executors, some of which only wait for their tasks then.
 */
final class ShutdownOrder implements ApplicationListener<ContextClosedEvent> {
  private final ConfigurableApplicationContext context;

  ShutdownOrder(ConfigurableApplicationContext context) {
    this.context = context;
  }

  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    if (event.getApplicationContext().equals(context)) {
      beans(KvLocks.class).forEach(this::closeLast);
    }
  }

  private void closeLast(String name, KvLocks registry) {
    for (LockRegistryLeaderInitiator each : beans(LockRegistryLeaderInitiator.class).values()) {
      String role = each.getContext().getRole();
      if (role != null && !role.isEmpty()) {
        registry.cluster().keepUntilClosed(registry.obtain(role).name());
      }
    }
    ConfigurableListableBeanFactory factory = context.getBeanFactory();
    for (String executor : factory.getBeanNamesForType(Executor.class, false, false)) {
      factory.registerDependentBean(name, executor);
    }
  }

  private <T> Map<String, T> beans(Class<T> type) {
    return context.getBeansOfType(type, false, false);
  }
}
