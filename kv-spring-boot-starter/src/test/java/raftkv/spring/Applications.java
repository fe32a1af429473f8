package raftkv.spring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ConfigurableApplicationContext;
import raftkv.testing.KvCluster;

/** Starts Spring Boot applications that have only the starter's beans. */
final class Applications {
  @ImportAutoConfiguration({
    RaftKvAutoConfiguration.class,
    RaftKvHealthAutoConfiguration.class,
    RaftKvMetricsAutoConfiguration.class
  })
  static final class Empty {}

  private Applications() {}

  static SpringApplication application() {
    SpringApplication application = new SpringApplication(Empty.class);
    application.setBannerMode(Banner.Mode.OFF);
    application.setLogStartupInfo(false);
    application.setRegisterShutdownHook(false);
    application.setDefaultProperties(
        Map.of("raftkv.timeout", "60s", "raftkv.health.timeout", "60s"));
    return application;
  }

  static ConfigurableApplicationContext start(KvCluster cluster, String... properties) {
    return application().run(arguments(cluster, properties));
  }

  static String[] arguments(KvCluster cluster, String... properties) {
    List<String> all = new ArrayList<>(List.of(properties));
    all.add("raftkv.endpoints=" + String.join(",", cluster.endpoints()));
    return all.stream().map(property -> "--" + property).toArray(String[]::new);
  }

  static Health health(ConfigurableApplicationContext context) {
    return context.getBean("raftkvHealthIndicator", HealthIndicator.class).health();
  }

  static ConditionFactory await() {
    return Awaitility.await().atMost(Duration.ofSeconds(60)).pollInterval(Duration.ofMillis(5));
  }

  /** The threads of clients, caches and refreshers. */
  static Set<Thread> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().matches("(kv-client-loop|kv-cache|raftkv-config).*"))
        .collect(Collectors.toSet());
  }

  static void awaitNoThreadsBut(Set<Thread> earlier) {
    await().until(() -> earlier.containsAll(threads()));
  }
}
