package raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.spring.Applications.application;
import static raftkv.spring.Applications.arguments;
import static raftkv.spring.Applications.await;
import static raftkv.spring.Applications.health;
import static raftkv.spring.Applications.start;

import jakarta.validation.constraints.Max;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.ConfigDataApplicationContextInitializer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.env.Environment;
import org.springframework.validation.annotation.Validated;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.testing.KvCluster;
import raftkv.testing.KvClusterExtension;

final class ConfigImportTest {
  private static final String IMPORT = "spring.config.import=raftkv:config/app/";

  static final KvCluster.Builder PATIENT =
      KvCluster.builder()
          .client(config -> KvClient.connect(config.withTimeout(Duration.ofMinutes(1))));

  @RegisterExtension static final KvClusterExtension KV = new KvClusterExtension(PATIENT);

  private final KvCluster cluster = KV.cluster();
  private final KvClient store = KV.client();

  @ConfigurationProperties("pool")
  record Pool(int minSize, @DefaultValue("8") int maxSize, @DefaultValue List<String> hosts) {
    Pool {
      if (minSize > maxSize) {
        throw new IllegalArgumentException("min-size exceeds max-size");
      }
    }
  }

  @Validated
  @ConfigurationProperties(prefix = "quota", ignoreUnknownFields = false)
  record Quota(@Max(100) int percent) {}

  @ConfigurationProperties("site")
  record Site(@DefaultValue Map<Integer, String> pages, @DefaultValue List<Pool> pools) {}

  @ConfigurationProperties("web")
  record Web(Map<String, Pool> paths, Map<String, String> types) {}

  @BeforeEach
  void clear() {
    store.deleteRange(KeyRange.prefix("config/"));
  }

  private static void onChange(
      ConfigurableApplicationContext context, Consumer<ConfigChangedEvent> listener) {
    context.addApplicationListener(
        ApplicationListener.<Object>forPayload(payload -> {
          if (payload instanceof ConfigChangedEvent event) {
            listener.accept(event);
          }
        }));
  }

  private static <T> Supplier<T> bind(ConfigurableApplicationContext context, Class<T> type) {
    return context.getBean(LiveConfig.class).bind(type);
  }

  private static void awaitValue(
      ConfigurableApplicationContext context, String name, String value) {
    await().until(() -> value.equals(context.getEnvironment().getProperty(name)));
  }

  private static void awaitState(ConfigurableApplicationContext context, String text) {
    await()
        .untilAsserted(
            () -> assertThat(health(context).getDetails().get("config")).asString().contains(text));
  }

  @Test
  void keysBecomePropertiesAndProfilesOverrideThem() {
    Map.of(
            "config/app/pool/min-size", "1",
            "config/app/pool.maxSize", "2",
            "config/app/pool/hosts/0", "a",
            "config/app/pool/hosts/1", "b",
            "config/app/folder/", "",
            "config/apple/other", "x",
            "config/app,dev/pool/max-size", "3",
            "config/app,dev/pool.hosts[0]", "c",
            "config/app,eu/pool/maxSize", "4",
            "config/app,prod/pool/min-size", "0")
        .forEach(store::put);
    try (var context = start(cluster, IMPORT)) {
      assertThat(bind(context, Pool.class).get()).isEqualTo(new Pool(1, 2, List.of("a", "b")));
      assertThat(ImportedProperties.in(context.getEnvironment()).get(0).keys().names())
          .containsOnly("pool.min-size", "pool.maxSize", "pool.hosts.0", "pool.hosts.1");
    }
    try (var context = start(cluster, IMPORT, "spring.profiles.active=eu,dev")) {
      assertThat(bind(context, Pool.class).get()).isEqualTo(new Pool(1, 3, List.of("c")));
    }
  }

  @Test
  void slashesInBracketsStay() {
    store.put("config/app/web/paths/[/**]/min-size", "1");
    store.put("config/app/web/paths/[/v[12]/x]/min-size", "2");
    store.put("config/app/web/types[text/html]", "page");
    try (var context = start(cluster, IMPORT)) {
      Web web = bind(context, Web.class).get();
      assertThat(web.paths()).containsOnlyKeys("/**", "/v[12]/x");
      assertThat(web.types()).isEqualTo(Map.of("text/html", "page"));
    }
  }

  @Test
  void aConditionIsRefusedUnlessItNamesTheProfileOfItsPrefix() {
    String prod = "spring.profiles.active=prod";
    store.put("config/app,prod/spring/config/activate/on-profile", "prod");
    try (var context = start(cluster, IMPORT, prod)) {
      store.txn(
          Txn.of(
              TxnOperation.put("config/app/spring.config.activate.on-profile", "dev"),
              TxnOperation.put("config/app/debug-port", "1")));
      awaitState(context, "rejected the changes of [debug-port]");
      assertThat(context.getEnvironment().getProperty("debug-port")).isNull();
    }
    assertThatThrownBy(() -> start(cluster, IMPORT))
        .hasMessageContainingAll("config/app/spring.config.activate.on-profile", "PREFIX,profile/");

    store.deleteRange(KeyRange.prefix("config/app/"));
    store.put("config/app,prod/spring/config/activate/onCloudPlatform", "prod");
    assertThatThrownBy(() -> start(cluster, IMPORT, prod)).hasMessageContaining("onCloudPlatform");
  }

  @Test
  void withoutAPrefixTheSharedAndTheApplicationsOwnKeysAreRead() {
    store.put("config/application/a", "shared");
    store.put("config/application/b", "shared");
    store.put("config/shop/b", "own");
    try (var context =
        start(cluster, "spring.config.import=raftkv:", "spring.application.name=shop")) {
      assertThat(context.getEnvironment().resolvePlaceholders("${a} ${b}")).isEqualTo("shared own");
    }
  }

  @Test
  void anImportOverridesItsFileAndMayTakeEndpointsFromAProfile(@TempDir Path directory)
      throws IOException {
    Files.writeString(directory.resolve("application.properties"), IMPORT + "\na=file\nb=file");
    Files.writeString(
        directory.resolve("application-prod.properties"),
        "raftkv.endpoints=" + cluster.endpoint(1));
    store.put("config/app/a", "store");
    store.put("config/app/c", "store");
    store.put("config/app/spring/main/allow-circular-references", "true");
    try (var context =
        application()
            .run(
                "--spring.config.location=file:" + directory + "/",
                "--spring.profiles.active=prod",
                "--c=argument")) {
      assertThat(context.getEnvironment().resolvePlaceholders("${a} ${b} ${c}"))
          .isEqualTo("store file argument");
      assertThat(context.getBeanFactory()).extracting("allowCircularReferences").isEqualTo(true);
    }
  }

  @Test
  void importsWorkWithoutASpringApplication() {
    store.put("config/app/pool/min-size", "2");
    new ApplicationContextRunner()
        .withInitializer(new ConfigDataApplicationContextInitializer())
        .withUserConfiguration(Applications.Empty.class)
        .withPropertyValues(IMPORT, "raftkv.timeout=60s", "raftkv.config.refresh=false")
        .withPropertyValues("raftkv.endpoints=" + cluster.endpoint(1))
        .run(context -> {
          assertThat(bind(context, Pool.class).get().minSize()).isEqualTo(2);
          assertThat(context.getBean(ConfigRefresher.class).isRunning()).isFalse();
        });
  }

  @Test
  void readsMoreThanOnePage() {
    for (int batch = 0; batch < 11; batch++) {
      TxnOperation[] puts = new TxnOperation[100];
      for (int i = 0; i < puts.length; i++) {
        puts[i] = TxnOperation.put("config/app/k" + batch + "x" + i, "v");
      }
      store.txn(Txn.of(puts));
    }
    try (var context = start(cluster, IMPORT, "raftkv.config.refresh=false")) {
      assertThat(ImportedProperties.in(context.getEnvironment()).get(0).keys().names())
          .hasSize(1_100);
    }
  }

  @Test
  void changesAndDeletionsReachTheEnvironmentAndBoundObjects() throws InterruptedException {
    store.put("config/app/pool/min-size", "1");
    store.put("config/app/pool/max-size", "2");
    try (var context = start(cluster, IMPORT)) {
      Supplier<Pool> pool = bind(context, Pool.class);
      BlockingQueue<List<?>> seen = new LinkedBlockingQueue<>();
      onChange(context, event -> seen.add(List.of(event.keys(), pool.get())));

      store.txn(
          Txn.of(
              TxnOperation.put("config/app/pool/min-size", "1"),
              TxnOperation.put("config/app/pool/hosts", "a,b"),
              TxnOperation.delete("config/app/pool/max-size")));

      assertThat(seen.poll(60, TimeUnit.SECONDS))
          .isEqualTo(
              List.of(Set.of("pool.hosts", "pool.max-size"), new Pool(1, 8, List.of("a", "b"))));
      assertThat(context.getEnvironment().getProperty("pool.hosts")).isEqualTo("a,b");
      assertThat(context.getEnvironment().containsProperty("pool.max-size")).isFalse();
    }
  }

  @Test
  void aTransactionAcrossPrefixesIsNeverHalfVisible() {
    try (var context =
        start(cluster, IMPORT + ",raftkv:config/more", "spring.profiles.active=dev")) {
      Environment environment = context.getEnvironment();
      List<String> seen = new CopyOnWriteArrayList<>();
      onChange(context, event -> seen.add(environment.resolvePlaceholders("${a} ${b} ${c}")));
      for (int i = 1; i <= 100; i++) {
        store.txn(
            Txn.of(
                TxnOperation.put("config/app/a", "" + i),
                TxnOperation.put("config/app,dev/b", "" + i),
                TxnOperation.put("config/more/c", "" + i)));
      }
      await().until(() -> seen.contains("100 100 100"));
      assertThat(seen).allMatch(values -> values.matches("(\\d+) \\1 \\1"));
    }
  }

  @Test
  void invalidChangesAreRejectedUntilTheyAreCorrected() {
    store.put("config/app/url", "http://${host}");
    store.put("config/app/host", "a");
    try (var context = start(cluster, IMPORT)) {
      Supplier<Pool> pool = bind(context, Pool.class);
      Supplier<Quota> quota = bind(context, Quota.class);
      for (String bad :
          List.of("pool.max-size=x", "pool.min-size=9", "quota.percent=101", "quota.percnt=1")) {
        String name = bad.split("=", 2)[0];
        store.put("config/app/" + name, bad.split("=", 2)[1]);
        awaitState(context, "rejected the changes of [" + name + "]");
        assertThat(context.getEnvironment().getProperty(name)).isNull();
        store.delete("config/app/" + name);
      }
      store.delete("config/app/host");
      store.put("config/app/quota/percent", "100");
      awaitState(context, "rejected the changes of [host, quota.percent]");
      assertThat(context.getEnvironment().getProperty("url")).isEqualTo("http://a");
      assertThat(pool.get()).isEqualTo(new Pool(0, 8, List.of()));
      assertThat(quota.get().percent()).isZero();
      assertThat(health(context).getStatus()).isEqualTo(Status.UP);

      store.put("config/app/host", "b");
      await().until(() -> quota.get().percent() == 100);
      assertThat(context.getEnvironment().getProperty("url")).isEqualTo("http://b");
      awaitState(context, "applied");
    }
  }

  @Test
  void aListWithAGapIsRejectedButAMapWithNumericKeysIsNot() {
    List.of("0", "1", "2").forEach(index -> store.put("config/app/pool/hosts/" + index, index));
    store.put("config/app/site/pages/404", "lost");
    store.put("config/app/site/pools/0/min-size", "1");
    try (var context = start(cluster, IMPORT)) {
      Supplier<Pool> pool = bind(context, Pool.class);
      Supplier<Site> site = bind(context, Site.class);
      for (String index : List.of("1", "0")) {
        store.delete("config/app/pool/hosts/" + index);
        awaitState(context, "rejected the changes of [pool.hosts." + index + "]");
        assertThat(pool.get().hosts()).containsExactly("0", "1", "2");
        store.put("config/app/pool/hosts/" + index, index);
      }
      store.put("config/app/site/pools/2/min-size", "1");
      awaitState(context, "rejected the changes of [site.pools.2.min-size]");

      store.put("config/app/site/pools/1/min-size", "1");
      await().until(() -> site.get().pools().size() == 3);
      assertThat(site.get().pages()).isEqualTo(Map.of(404, "lost"));
      assertThat(context.getEnvironment().getProperty("pool.hosts.2")).isEqualTo("2");
    }
  }

  @Test
  void aListWithAGapFailsAtStartupUnlessItIsOverridden() {
    store.put("config/app/pool/hosts/1", "b");
    store.put("config/app/site/pools/1/min-size", "1");
    try (var context = start(cluster, IMPORT, "site.pools[0].min-size=2")) {
      assertThat(bind(context, Site.class).get().pools())
          .containsExactly(new Pool(2, 8, List.of()));
      assertThatThrownBy(() -> bind(context, Pool.class))
          .rootCause()
          .hasMessageContainingAll("pool.hosts.1", "unbound");
    }
  }

  @Test
  void aListenerThatThrowsDoesNotStopTheRefresh() {
    try (var context = start(cluster, IMPORT)) {
      onChange(
          context,
          event -> {
            Thread.currentThread().interrupt();
            throw new AssertionError("thrown by the test's listener");
          });
      store.put("config/app/a", "1");
      awaitValue(context, "a", "1");
      store.put("config/app/a", "2");
      awaitValue(context, "a", "2");
    }
  }

  @Test
  void aRestartedContextCatchesUpAndAClosedOneLeavesNoThread() {
    store.put("config/app/a", "1");
    Set<Thread> earlier = Applications.threads();
    try (var context = start(cluster, IMPORT)) {
      context.stop();
      store.put("config/app/a", "2");
      context.start();
      awaitValue(context, "a", "2");
    }
    Applications.awaitNoThreadsBut(earlier);
  }

  @Test
  void aFailedStartLeavesNoThread() {
    Set<Thread> earlier = Applications.threads();
    for (Class<?> moment : List.of(ContextRefreshedEvent.class, ApplicationStartedEvent.class)) {
      SpringApplication application = application();
      application.addListeners(event -> assertThat(event).isNotInstanceOf(moment));
      assertThatThrownBy(() -> application.run(arguments(cluster, IMPORT)))
          .hasStackTraceContaining(moment.getName());
      Applications.awaitNoThreadsBut(earlier);
    }
  }

  @Test
  @Tag("long")
  void anOptionalImportIsLoadedWhenTheClusterAppears() {
    try (KvCluster late = PATIENT.build();
        var context =
            start(late, "spring.config.import=optional:raftkv:config/app/", "raftkv.timeout=1s")) {
      Supplier<Pool> pool = bind(context, Pool.class);
      await().until(() -> context.getBean(ConfigRefresher.class).state().contains("cannot"));
      late.restart(1);
      late.client().put("config/app/pool/min-size", "3");
      await().until(() -> pool.get().minSize() == 3);
    }
  }

  @Test
  @Tag("long")
  void refreshSurvivesTheLossOfTheLeaderAndOfTheQuorum() {
    try (KvCluster three = PATIENT.nodes(3).start();
        var context = start(three, IMPORT, "spring.profiles.active=dev")) {
      int first = three.leader();
      three.kill(first);
      three.client().put("config/app/a", "1");
      awaitValue(context, "a", "1");

      three.kill(three.leader());
      assertThat(context.getEnvironment().getProperty("a")).isEqualTo("1");
      three.restart(first);
      three.client().put("config/app,dev/a", "2");
      awaitValue(context, "a", "2");
    }
  }
}
