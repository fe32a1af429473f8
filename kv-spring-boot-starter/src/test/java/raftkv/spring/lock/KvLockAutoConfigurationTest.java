package raftkv.spring.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.spring.lock.Locks.LONG_TTL;
import static raftkv.spring.lock.Locks.keys;

import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import raftkv.spring.RaftKvAutoConfiguration;
import raftkv.testing.KvClusterExtension;

class KvLockAutoConfigurationTest {
  @RegisterExtension static final KvClusterExtension KV = Locks.oneNode();

  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(RaftKvAutoConfiguration.class, KvLockAutoConfiguration.class))
          .withPropertyValues("raftkv.endpoints=" + KV.cluster().endpoint(1), "raftkv.timeout=1m");

  @Test
  void closingTheContextReleasesLocks() {
    AtomicReference<KvLock> held = new AtomicReference<>();
    runner
        .withPropertyValues("raftkv.lock.ttl=1h", "raftkv.lock.prefix=app/")
        .withPropertyValues("spring.application.name=shop")
        .run(context -> {
          KvLock lock = context.getBean(KvLockRegistry.class).obtain("job");
          lock.lock();
          held.set(lock);
          assertThat(KV.client().leaderOf("app/job").value().toText()).startsWith("shop (pid ");
          long lease = KV.client().leaderOf("app/job").leaseId();
          assertThat(KV.client().leases().info(lease).join().ttl()).isEqualTo(LONG_TTL);
        });
    assertThat(keys(KV.client(), held.get())).isEmpty();
  }

  @Test
  void backsOff() {
    for (ApplicationContextRunner without :
        new ApplicationContextRunner[] {
          runner.withPropertyValues("raftkv.enabled=false"),
          runner.withPropertyValues("raftkv.lock.enabled=false"),
          runner.withClassLoader(new FilteredClassLoader("org.springframework.integration")),
          runner.withBean(LockRegistry.class, DefaultLockRegistry::new)
        }) {
      without.run(context -> assertThat(context).doesNotHaveBean(KvLockRegistry.class));
    }
  }

  @Test
  void aWrongPropertyIsNamed() {
    assertFails("raftkv.lock.ttl=10", "raftkv.lock.ttl must be between 1s and 365d, but is 10ms");
    assertFails("raftkv.lock.tll=10s", "raftkv.lock.tll");
  }

  private void assertFails(String property, String message) {
    runner
        .withPropertyValues(property)
        .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(message));
  }
}
