package raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.spring.Applications.application;
import static raftkv.spring.Applications.arguments;
import static raftkv.spring.Applications.await;
import static raftkv.spring.Applications.health;
import static raftkv.spring.Applications.start;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import raftkv.admin.Tools;
import raftkv.client.AuthCalls;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.Permission;
import raftkv.testing.KvCluster;

@ExtendWith(OutputCaptureExtension.class)
final class StartupTest {
  private static final String SECRET = "s3cret";
  private static final String IMPORT = "spring.config.import=raftkv:config/app/";
  private static final String OPTIONAL = "spring.config.import=optional:raftkv:config/app/";

  /** Returns what a failed start prints, which must neither leak threads nor show a password. */
  private static String report(CapturedOutput output, String... arguments) {
    Set<Thread> earlier = Applications.threads();
    int from = output.getOut().length();
    assertThatThrownBy(() -> application().run(arguments).close())
        .satisfies(thrown -> {
          for (Throwable each = thrown; each != null; each = each.getCause()) {
            assertThat(each.toString()).doesNotContain(SECRET);
          }
        });
    Applications.awaitNoThreadsBut(earlier);
    assertThat(output.getAll()).doesNotContain(SECRET);
    String printed = output.getOut().substring(from);
    assertThat(printed).contains("APPLICATION FAILED TO START");
    return printed.substring(printed.indexOf("APPLICATION FAILED TO START"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          raftkv.pasword=s3cret                   | Unknown property raftkv.pasword
          raftkv.tls.cacert=x                     | Unknown property raftkv.tls.cacert
          raftkv.password=s3cret                  | raftkv.password is set, but raftkv.username is not
          raftkv.username=web                     | raftkv.username is set, but raftkv.password is not
          raftkv.timeout=soon                     | raftkv.timeout
          raftkv.timeout=0                        | raftkv.timeout must be between
          raftkv.health.timeout=2d                | raftkv.health.timeout must be between
          raftkv.enabled=perhaps                  | raftkv.enabled
          raftkv.tls.ca=/missing/ca.crt           | raftkv.tls.ca: /missing/ca.crt is missing
          raftkv.tls.server-name=kv               | raftkv.tls.ca is not
          raftkv.tls.key=-----BEGIN s3cret        | raftkv.tls.key contains PEM text
          spring.config.import=raftkv://u:s3cret@a | is not a key prefix
          """)
  void aWrongPropertyIsNamed(String property, String expected, CapturedOutput output) {
    try (KvCluster stopped = KvCluster.builder().build()) {
      String absolute = Path.of("/missing/ca.crt").toAbsolutePath().toString();

      assertThat(report(output, arguments(stopped, property)))
          .contains(expected.replace("/missing/ca.crt", absolute));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          127.0.0.1:99999      | 99999
          web:s3cret@127.0.0.1 | must not contain credentials
          """)
  void aMalformedEndpointIsNamed(String endpoints, String expected, CapturedOutput output) {
    assertThat(report(output, "--raftkv.endpoints=" + endpoints, "--" + OPTIONAL))
        .contains("raftkv.endpoints", expected);
  }

  @Test
  void withoutEndpointsOnlyAnOptionalImportStarts(CapturedOutput output) {
    assertThat(report(output)).contains("raftkv.endpoints is not set");
    assertThat(report(output, "--" + IMPORT)).contains("raftkv.endpoints is not set");
    try (var context = application().run("--" + OPTIONAL, "--pool.min-size=2")) {
      assertThat(context.getBeanNamesForType(KvClient.class)).isEmpty();
      assertThat(context.getBean(LiveConfig.class).bind(ConfigImportTest.Pool.class).get())
          .hasFieldOrPropertyWithValue("minSize", 2);
      assertThat(output.getOut()).contains("Starting without raft-kv");
    }
  }

  @Test
  void anEndpointWithoutANodeIsNamed(CapturedOutput output) {
    try (KvCluster stopped = KvCluster.builder().build()) {
      for (List<String> mode :
          List.of(
              List.<String>of(),
              List.of(IMPORT, "raftkv.fail-fast=false"),
              List.of(OPTIONAL, "raftkv.fail-fast=true"))) {
        String[] properties =
            Stream.concat(mode.stream(), Stream.of("raftkv.timeout=50ms")).toArray(String[]::new);
        assertThat(report(output, arguments(stopped, properties)))
            .contains(stopped.endpoint(1), "Check raftkv.endpoints");
      }
    }
  }

  @Test
  void healthIsDownInTimeWhileRequestsWouldWait() {
    try (KvCluster stopped = KvCluster.builder().build();
        var context =
            start(
                stopped,
                "raftkv.fail-fast=false",
                "raftkv.timeout=1d",
                "raftkv.health.timeout=20ms")) {
      var health = health(context);
      assertThat(health.getStatus()).isEqualTo(Status.DOWN);
      assertThat(health.getDetails().get("error")).asString().contains("within 20 ms");
    }
  }

  @Test
  void oneBadEndpointAmongGoodOnesIsLogged(CapturedOutput output) {
    try (KvCluster cluster = KvCluster.start(1);
        KvCluster stopped = KvCluster.builder().build();
        var context =
            application()
                .run(
                    "--raftkv.endpoints[0]=" + stopped.endpoint(1),
                    "--raftkv.endpoints[1]=" + cluster.endpoint(1))) {
      context.getBean(KvClient.class).put("a", "1");
      assertThat(cluster.client().get("a").found()).isTrue();
      assertThat(health(context).getStatus()).isEqualTo(Status.UP);
      await().until(() -> output.getOut().contains(stopped.endpoint(1) + " in raftkv.endpoints"));
    }
  }

  @Test
  void whenDisabledNothingConnectsAndLiveConfigStillBinds() {
    try (var context =
        application().run("--raftkv.enabled=false", "--" + IMPORT, "--pool.min-size=2")) {
      assertThat(context.getBeanNamesForType(KvClient.class)).isEmpty();
      assertThat(
              context.getBean(LiveConfig.class).bind(ConfigImportTest.Pool.class).get().minSize())
          .isEqualTo(2);
    }
  }

  @Test
  void ownClientsReplaceOursAndHealthNeedsExactlyOne() {
    try (KvCluster stopped = KvCluster.builder().build()) {
      Supplier<KvClient> own = () -> KvClient.connect(stopped.endpoint(1));
      ApplicationContextRunner runner =
          new ApplicationContextRunner()
              .withBean("own", KvClient.class, own)
              .withUserConfiguration(Applications.Empty.class);
      runner.run(context ->
          assertThat(context).hasSingleBean(KvClient.class).hasSingleBean(HealthIndicator.class));
      for (ApplicationContextRunner other :
          List.of(
              runner.withBean("second", KvClient.class, own),
              runner.withPropertyValues("management.health.raftkv.enabled=false"),
              runner.withClassLoader(new FilteredClassLoader(HealthIndicator.class)))) {
        other.run(context -> assertThat(context).doesNotHaveBean(HealthIndicator.class));
      }
    }
  }

  @Test
  void variablesBindAndThoseOfAKubernetesServiceAreIgnored() {
    Map<String, Object> variables =
        Map.of("RAFTKV_PORT", "tcp://x:1", "RAFTKV_ENDPOINTS", "a:1,b:2", "RAFTKV_TLS_CA", "ca");
    StandardEnvironment environment = new StandardEnvironment();
    String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    environment.getPropertySources().addFirst(new SystemEnvironmentPropertySource(name, variables));
    ConfigurationPropertySources.attach(environment);
    RaftKvProperties properties = RaftKvProperties.of(environment);
    assertThat(properties.endpoints()).containsExactly("a:1", "b:2");
    assertThat(properties.tls().ca()).isEqualTo("ca");
  }

  @Test
  @Tag("long")
  void credentialsAndPermissionsAreChecked(@TempDir Path secrets, CapturedOutput output)
      throws IOException {
    Files.writeString(secrets.resolve("raftkv.password"), SECRET + "\n");
    Permission read = Permission.of(Permission.Access.READ, KeyRange.prefix("config/app/"));
    try (KvCluster cluster =
        KvCluster.builder()
            .client(config ->
                KvClient.builder(config.withTimeout(Duration.ofSeconds(60)))
                    .credentials("root", "pw")
                    .connect())
            .start()) {
      AuthCalls auth = enableAuthentication(cluster.client(), read);
      String user = "raftkv.username=web";
      String password = "raftkv.password=" + SECRET;
      assertThat(report(output, arguments(cluster))).contains("Set raftkv.username");
      for (String mode : List.of("a=b", IMPORT, OPTIONAL)) {
        assertThat(report(output, arguments(cluster, mode, user, password + "x")))
            .contains("raftkv.password", "'web'");
      }
      String profile = "spring.profiles.active=dev";
      assertThat(report(output, arguments(cluster, OPTIONAL, user, password, profile)))
          .contains("config/app,dev/", "Grant user 'web'");

      try (var context = start(cluster, IMPORT + ",configtree:" + secrets + "/", user)) {
        assertThat(health(context).getStatus()).isEqualTo(Status.UP);
        auth.revokePermission("reader", read).join();
        cluster.client().put("config/app/a", "1");
        await().until(() -> context.getBean(ConfigRefresher.class).state().contains("cannot"));
        auth.grantPermission("reader", read).join();
        cluster.client().put("config/app/a", "2");
        await().until(() -> "2".equals(context.getEnvironment().getProperty("a")));
      }
    }
  }

  private static AuthCalls enableAuthentication(KvClient root, Permission read) {
    AuthCalls auth = root.auth();
    auth.addUser("root", "pw").join();
    auth.grantRole("root", "root").join();
    auth.addUser("web", SECRET).join();
    auth.addRole("reader").join();
    auth.grantPermission("reader", read).join();
    auth.grantRole("web", "reader").join();
    auth.enable().join();
    return auth;
  }

  @Test
  @Tag("long")
  void tlsFilesAreUsedAndChecked(@TempDir Path directory, CapturedOutput output)
      throws IOException {
    cert("init", "--dir", directory + "/ours", "--nodes", "1=localhost");
    cert("client", "--dir", directory + "/ours", "web");
    cert("init", "--dir", directory + "/other", "--nodes", "1=localhost");
    Path junk = Files.writeString(directory.resolve("junk"), "no PEM");
    String node = directory + "/ours/node1/";
    String ca = "raftkv.tls.ca=" + node + "ca.crt";
    String cert = "raftkv.tls.cert=" + directory + "/ours/client-web/tls.crt";
    String key = "raftkv.tls.key=" + directory + "/ours/client-web/tls.key";
    try (KvCluster cluster =
        KvCluster.builder()
            .options("--tls-ca", node + "ca.crt", "--tls-cert", node + "tls.crt")
            .options("--tls-key", node + "tls.key")
            .start()) {
      try (var context = start(cluster, IMPORT, ca, cert, key)) {
        context.getBean(KvClient.class).put("config/app/a", "1");
        await().until(() -> "1".equals(context.getEnvironment().getProperty("a")));
      }
      assertThat(report(output, arguments(cluster, "raftkv.tls.ca=" + junk)))
          .contains("raftkv.tls", junk.toString());
      assertThat(report(output, arguments(cluster, ca, cert))).contains("raftkv.tls.key is not");
      assertThat(report(output, arguments(cluster, cert, key))).contains("raftkv.tls.ca is not");
      assertThat(report(output, arguments(cluster, ca, cert, "raftkv.tls.key=" + node + "tls.key")))
          .contains(node + "tls.key does not match");
      String[] otherName =
          arguments(cluster, ca, cert, key, "raftkv.tls.server-name=other", "raftkv.timeout=500ms");
      awaitReport(output, otherName, "valid for 'other'");
      String otherCa = "raftkv.tls.ca=" + directory + "/other/node1/ca.crt";
      for (String wrong : List.of(otherCa, "a=b")) {
        String[] arguments = arguments(cluster, OPTIONAL, wrong, "raftkv.timeout=500ms");
        awaitReport(output, arguments, "Check raftkv.tls.ca", cluster.endpoint(1));
      }
    }
  }

  /** The client retries until its timeout, which a slow handshake may not meet at first. */
  private void awaitReport(CapturedOutput output, String[] arguments, String... parts) {
    await()
        .pollInSameThread()
        .untilAsserted(() -> assertThat(report(output, arguments)).contains(parts));
  }

  private static void cert(String... words) {
    String[] all = Stream.concat(Stream.of("cert"), Stream.of(words)).toArray(String[]::new);
    assertThat(Tools.run(all, System.out, System.err).name()).isEqualTo("CLEAN");
  }
}
