package raftkv.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static raftkv.spring.Applications.application;
import static raftkv.spring.Applications.arguments;
import static raftkv.spring.Applications.await;

import jakarta.annotation.PostConstruct;
import jakarta.validation.constraints.Max;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.BeansException;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.convert.converter.Converter;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.Validated;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.testing.KvClusterExtension;

/**
 * After any change, each live object equals the bean of a freshly started application, or the
 * change is rejected and that application fails. {@code -Dseeds=N} runs more seeds, and {@code
 * -Dseed=N} sets the first.
 */
final class FreshStartTest {
  @RegisterExtension
  static final KvClusterExtension KV = new KvClusterExtension(ConfigImportTest.PATIENT);

  private static final int CHANGES_PER_SEED = 8;
  private static final List<Class<?>> TYPES = List.of(Shop.class, Db.class);
  private static final List<String> PREFIXES =
      List.of("config/app/", "config/app/", "config/app,eu/", "config/more/");

  /** Each is valid by itself. */
  private static final List<String> VALID =
      List.of(
          "db.host-name=localhost",
          "db.hostName=camel",
          "db.port=5432",
          "db.port=${shop.percent:7}",
          "db.replicas=r1,r2",
          "db.replicas[0]=${db.host-name:none}",
          "pay.apiKey=key",
          "shop.url=//${db.host-name}/shop",
          "shop.url=${pay.api-key:free}",
          "shop.url=${local.url:none}",
          "shop.percent=40",
          "shop.delay=3s",
          "shop.owner=ann",
          "shop.hosts=a,${db.host-name:b}",
          "shop.hosts[0]=first",
          "shop.labels.tier=${db.port:0}");

  private static final List<String> RISKY =
      List.of(
          "db.port=-1",
          "db.host-name=${shop.url}",
          "db.typo=1",
          "shop.percent=101",
          "shop.percent=13",
          "shop.delay=soon",
          "shop.hosts[1]=second",
          "shop.hosts.2=third",
          "logging.level.shop=loud",
          "raftkv.typo=1");

  private static final List<String> NAMES =
      Stream.concat(VALID.stream(), RISKY.stream()).map(each -> each.split("=", 2)[0]).toList();

  private static final List<String> VARIABLES =
      List.of("DB_HOSTNAME=prod-db", "PAY_APIKEY=secret", "SHOP_HOSTS_0=env", "SHOP_LABELS_X=y");

  private final KvClient store = KV.client();
  private final Map<String, Object> variables = new HashMap<>();
  private String profile = "default";
  @TempDir private Path files;

  record Owner(String name, int length) {}

  @Validated
  @ConfigurationProperties("shop")
  record Shop(
      @Nullable String url,
      @Max(100) int percent,
      @DefaultValue("1s") Duration delay,
      @Nullable Owner owner,
      @DefaultValue List<String> hosts,
      @DefaultValue Map<String, String> labels) {}

  @ConfigurationProperties(prefix = "db", ignoreUnknownFields = false)
  static final class Db {
    private String hostName = "unset";
    private int port;
    private List<String> replicas = List.of();
    private String address = "";

    void setHostName(String hostName) {
      this.hostName = hostName;
    }

    void setPort(int port) {
      this.port = port;
    }

    void setReplicas(List<String> replicas) {
      this.replicas = replicas;
    }

    @PostConstruct
    void derive() {
      if (port < 0) {
        throw new IllegalStateException("negative port");
      }
      address = hostName + ":" + port;
    }

    @Override
    public String toString() {
      return address + replicas;
    }
  }

  static final class OwnerConverter implements Converter<String, Owner> {
    @Override
    public Owner convert(String name) {
      return new Owner(name, name.length());
    }
  }

  @EnableConfigurationProperties({Shop.class, Db.class})
  static final class Beans {
    private Beans() {}

    @Bean
    @ConfigurationPropertiesBinding
    static OwnerConverter ownerConverter() {
      return new OwnerConverter();
    }

    @Bean
    static Validator configurationPropertiesValidator() {
      return Validator.forInstanceOf(
          Shop.class,
          (shop, errors) -> {
            if (shop.percent() == 13) {
              errors.reject("unlucky");
            }
          });
    }

    @Bean
    static PropertySourcesPlaceholderConfigurer placeholders() {
      PropertySourcesPlaceholderConfigurer configurer = new PropertySourcesPlaceholderConfigurer();
      configurer.setLocation(new ByteArrayResource("local.url=local".getBytes(UTF_8)));
      return configurer;
    }
  }

  @BeforeEach
  void clear() {
    store.deleteRange(KeyRange.prefix("config/"));
    variables.clear();
  }

  @Test
  void anUnrelatedChangeKeepsPlaceholdersWithRelaxedNames() throws IOException {
    write(
        "application",
        List.of(
            "db.host-name=localhost",
            "shop.url=//${db.host-name}/shop",
            "shop.labels.key=${pay.api-key}"));
    variables.putAll(Map.of("DB_HOSTNAME", "prod-db", "PAY_APIKEY", "secret"));
    try (var running = start(true)) {
      Supplier<Shop> shop = running.getBean(LiveConfig.class).bind(Shop.class);
      store.put("config/app/shop.percent", "1");
      await().until(() -> shop.get().percent() == 1);
      assertThat(shop.get().url()).isEqualTo("//prod-db/shop");
      assertThat(shop.get().labels()).containsEntry("key", "secret");
    }
  }

  @Test
  @Tag("long")
  void liveObjectsEqualThoseOfAFreshStart() throws IOException {
    long first = Long.getLong("seed", 1);
    Map<Boolean, Integer> accepted = new TreeMap<>();
    for (long seed = first; seed < first + Long.getLong("seeds", 6); seed++) {
      clear();
      Random random = new Random(seed * 0x9E3779B97F4A7C15L);
      String setup = "seed " + seed + ": " + arrange(random);
      try (var running = start(true)) {
        live(running);
        List<String> changes = new ArrayList<>();
        for (int i = 0; i < CHANGES_PER_SEED; i++) {
          accepted.merge(changeAndCompare(running, random, setup, changes), 1, Integer::sum);
        }
      }
    }
    System.out.println("changes by whether they were accepted: " + accepted);
    assertThat(accepted).containsKeys(true, false);
  }

  private String arrange(Random random) throws IOException {
    List<String> base = some(random, VALID, 4);
    List<String> eu = some(random, VALID, 1);
    write("application", base);
    write("application-eu", eu);
    profile = random.nextBoolean() ? "eu" : "default";
    for (String variable : some(random, VARIABLES, 2)) {
      variables.put(variable.split("=", 2)[0], variable.split("=", 2)[1]);
    }
    return List.of(base, eu, profile, variables).toString();
  }

  /** Returns whether the change was accepted. A rejected one is usually undone. */
  private boolean changeAndCompare(
      ConfigurableApplicationContext running, Random random, String setup, List<String> changes) {
    Map<Class<?>, String> before = live(running);
    String[] property =
        some(random, random.nextInt(4) == 0 ? RISKY : VALID, 1).get(0).split("=", 2);
    String key = some(random, PREFIXES, 1).get(0) + property[0];
    Set<String> resolving = resolving(running.getEnvironment(), NAMES);
    store.put(key, property[1]);
    changes.add(key + "=" + property[1]);
    boolean accepted = awaitRefresh(running);
    Map<Class<?>, String> fresh = fresh(resolving);
    assertThat(accepted).as("accepted %s after %s", changes, setup).isEqualTo(fresh != null);
    assertThat(live(running))
        .as("%s after %s", changes, setup)
        .isEqualTo(accepted ? fresh : before);
    if (random.nextInt(4) < (accepted ? 1 : 3)) {
      store.delete(key);
      changes.add("delete " + key);
      if (awaitRefresh(running)) {
        assertThat(live(running)).as("%s after %s", changes, setup).isEqualTo(fresh(Set.of()));
      }
    }
    return accepted;
  }

  /** Puts an unrelated key, and returns whether the configuration with it was accepted. */
  private boolean awaitRefresh(ConfigurableApplicationContext running) {
    long index = store.put("config/more/unrelated", "" + System.nanoTime()).modIndex();
    ConfigRefresher refresher = running.getBean(ConfigRefresher.class);
    String state =
        await()
            .until(
                refresher::state,
                text -> Long.parseLong(text.replaceFirst("^.* index |^.*$", "0")) >= index);
    return state.startsWith("applied");
  }

  /** Null if the start fails, or if a {@code @Value} of one of these properties would fail. */
  private @Nullable Map<Class<?>, String> fresh(Set<String> resolving) {
    try (var fresh = start(false)) {
      List<String> needed = importedNames(fresh).stream().filter(resolving::contains).toList();
      boolean resolves = resolving(fresh.getEnvironment(), needed).containsAll(needed);
      return resolves ? describe(fresh::getBean) : null;
    } catch (BeansException | BindException | StartupException failed) {
      return null;
    }
  }

  private static List<String> importedNames(ConfigurableApplicationContext context) {
    return ImportedProperties.in(context.getEnvironment()).stream()
        .flatMap(imported -> Stream.of(imported.keys().names()))
        .toList();
  }

  private static Set<String> resolving(Environment environment, List<String> names) {
    Set<String> resolving = new HashSet<>();
    for (String name : names) {
      if (catchThrowable(() -> environment.getRequiredProperty(name)) == null) {
        resolving.add(name);
      }
    }
    return resolving;
  }

  private static Map<Class<?>, String> live(ConfigurableApplicationContext running) {
    return describe(type -> running.getBean(LiveConfig.class).bind(type).get());
  }

  private static Map<Class<?>, String> describe(Function<Class<?>, Object> objects) {
    return TYPES.stream().collect(toMap(type -> type, type -> objects.apply(type).toString()));
  }

  private static List<String> some(Random random, List<String> all, int count) {
    return random.ints(count, 0, all.size()).mapToObj(all::get).toList();
  }

  private void write(String name, List<String> properties) throws IOException {
    String imports = "spring.config.import=raftkv:config/app/,raftkv:config/more/\n";
    Files.writeString(
        files.resolve(name + ".properties"),
        (name.equals("application") ? imports : "") + String.join("\n", properties));
  }

  private ConfigurableApplicationContext start(boolean refresh) {
    SpringApplication application = application();
    application.addPrimarySources(List.of(Beans.class));
    application.setEnvironment(
        new StandardEnvironment() {
          @Override
          public Map<String, Object> getSystemEnvironment() {
            return Map.copyOf(variables);
          }
        });
    return application.run(
        arguments(
            KV.cluster(),
            "spring.config.location=file:" + files + "/",
            "spring.profiles.active=" + profile,
            "raftkv.config.refresh=" + refresh));
  }
}
