package raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.spring.Applications.await;
import static raftkv.spring.Applications.health;
import static raftkv.spring.Applications.start;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.util.FileSystemUtils;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.spring.lock.KvLock;
import raftkv.spring.lock.KvLocks;
import raftkv.testing.KvCluster;

/** Another cluster appears at the address of a running application's cluster. */
@Tag("long")
final class ReplacedClusterTest {
  private static final String IMPORT = "spring.config.import=raftkv:config/app/";
  private static final int WRITES = 40;

  private final KvCluster cluster = KvCluster.start(1);

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void aLowerIndexIsRefusedUntilARestoreOrARestart() {
    write(WRITES, "old");
    try (var context = start(cluster, IMPORT);
        var locks = new KvLocks(context.getBean(KvClient.class), "", Duration.ofHours(1))) {
      KvLock lock = locks.obtain("job");
      wipe();
      awaitDetail(context, "config", "Restore a backup, or restart the application");
      awaitDetail(context, "cluster", "another cluster");
      assertThatThrownBy(lock::lock).isInstanceOf(CannotAcquireLockException.class);

      write(2 * WRITES, "caught up");
      assertThatThrownBy(lock::lock).hasMessageContaining("another cluster");
      context.stop();
      context.start();
      try (var restarted = start(cluster, IMPORT)) {
        assertThat(valueIn(restarted)).isEqualTo("caught up");
      }
      assertThat(valueIn(context)).isEqualTo("old");

      // A restored cluster has its higher index from the start.
      context.stop();
      wipe();
      write(2 * WRITES, "restored");
      context.start();
      await().until(() -> "restored".equals(valueIn(context)));
      assertThat(lock.tryLock()).isTrue();
      assertThat(lock.fence().token()).isGreaterThan(2 * WRITES);
    }
  }

  @Test
  void aHigherIndexWithoutAnyImportedKeyIsRefusedUntilThereIsOne() {
    write(0, "old");
    try (var context = start(cluster, IMPORT)) {
      context.stop();
      wipe();
      write(WRITES, "");
      context.start();
      awaitDetail(context, "config", "has no imported key");
      assertThat(valueIn(context)).isEqualTo("old");

      write(0, "new");
      await().until(() -> "new".equals(valueIn(context)));
    }
  }

  private void wipe() {
    cluster.kill(1);
    FileSystemUtils.deleteRecursively(cluster.directory(1).toFile());
    cluster.restart(1);
  }

  /** Raises the index, and then sets the imported key unless the value is empty. */
  private void write(int others, String value) {
    ClientConfig config = ClientConfig.of(cluster.endpoints()).withTimeout(Duration.ofMinutes(1));
    try (KvClient client = KvClient.connect(config)) {
      for (int i = 0; i < others; i++) {
        client.put("other", "");
      }
      if (!value.isEmpty()) {
        client.put("config/app/a", value);
      }
    }
  }

  private static String valueIn(ConfigurableApplicationContext context) {
    return context.getEnvironment().getProperty("a");
  }

  private static void awaitDetail(
      ConfigurableApplicationContext context, String name, String text) {
    await().until(() -> String.valueOf(health(context).getDetails().get(name)).contains(text));
  }
}
