package raftkv.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import raftkv.client.KvEntry;
import raftkv.client.ReadMode;
import raftkv.spring.lock.KvLeader;
import raftkv.testing.KvClusterExtension;

class ExampleApplicationTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** A real node in this JVM, on a free port. */
  @RegisterExtension static final KvClusterExtension KV = new KvClusterExtension();

  @Test
  void oneInstanceRunsTheJobWithTheCurrentGreeting() {
    KV.client().put("config/example/greeting.text", "Hi");
    ConfigurableApplicationContext first = start();
    long firstToken = awaitToken(first);
    awaitOutput("Hi from token " + firstToken);

    try (ConfigurableApplicationContext second = start()) {
      KV.client().put("config/example/greeting.text", "Howdy");
      awaitOutput("Howdy from token " + firstToken);
      assertThat(second.getBean(KvLeader.class).isLeader()).isFalse();
      assertThat(KV.client().leaderOf("locks/greeter").value().toText()).startsWith("example (pid");
      assertThat(instances()).isEqualTo(2);

      first.close();
      assertThat(instances()).isOne();
      long secondToken = awaitToken(second);
      assertThat(secondToken).isGreaterThan(firstToken);
      awaitOutput("Howdy from token " + secondToken);
    } finally {
      first.close();
    }
  }

  private static long instances() {
    return KV.client().count(ExampleApplication.INSTANCES, ReadMode.LINEARIZABLE).count();
  }

  private static ConfigurableApplicationContext start() {
    return SpringApplication.run(
        ExampleApplication.class,
        "--raftkv.endpoints=" + KV.cluster().endpoint(1),
        // Long enough for a busy machine. Closing an instance releases its lock at once.
        "--raftkv.timeout=1m",
        "--raftkv.lock.ttl=1h");
  }

  private static long awaitToken(ConfigurableApplicationContext instance) {
    AtomicLong token = new AtomicLong();
    KvLeader leader = instance.getBean(KvLeader.class);
    await().atMost(LIMIT).until(() -> leader.runIfLeader(fence -> token.set(fence.token())));
    return token.get();
  }

  private static void awaitOutput(String expected) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          KvEntry entry = KV.client().get(GreetingJob.OUTPUT).entry();
          assertThat(entry).isNotNull();
          assertThat(entry.value().toText()).isEqualTo(expected);
        });
  }
}
