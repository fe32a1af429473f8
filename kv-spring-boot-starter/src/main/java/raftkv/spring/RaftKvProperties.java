package raftkv.spring;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.TlsConfig;

/**
 * The {@code raftkv.*} properties, which {@code spring-configuration-metadata.json} describes. They
 * are not a bean, because a config import needs them before there is an application context.
 */
record RaftKvProperties(
    @DefaultValue("true") boolean enabled,
    @DefaultValue List<String> endpoints,
    @DefaultValue("false") boolean discovery,
    @DefaultValue("10s") Duration timeout,
    @Nullable Boolean failFast,
    @Nullable String username,
    @Nullable String password,
    @DefaultValue Tls tls,
    @DefaultValue Config config,
    @DefaultValue Health health) {

  record Tls(
      @Nullable String ca,
      @Nullable String cert,
      @Nullable String key,
      @Nullable String serverName) {}

  record Config(@DefaultValue("true") boolean refresh) {}

  record Health(@DefaultValue("5s") Duration timeout) {}

  static final List<String> NAMES =
      List.of(
          "raftkv.enabled",
          "raftkv.endpoints",
          "raftkv.discovery",
          "raftkv.timeout",
          "raftkv.fail-fast",
          "raftkv.username",
          "raftkv.password",
          "raftkv.tls.ca",
          "raftkv.tls.cert",
          "raftkv.tls.key",
          "raftkv.tls.server-name",
          "raftkv.config.refresh",
          "raftkv.health.timeout");

  private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("raftkv");

  /** The lock registry binds and checks these itself. */
  private static final ConfigurationPropertyName LOCK = ROOT.append("lock");

  /** Binds the properties, and rejects unknown ones. */
  static RaftKvProperties of(Environment environment) {
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      // Kubernetes sets variables such as RAFTKV_PORT for a service named raftkv.
      if (source instanceof IterableConfigurationPropertySource names
          && !(source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource)) {
        names.stream().filter(ROOT::isAncestorOf).forEach(name -> requireKnown(name, source));
      }
    }
    RaftKvProperties bound = Binder.get(environment).bindOrCreate("raftkv", RaftKvProperties.class);
    checkTimeout("raftkv.timeout", bound.timeout);
    checkTimeout("raftkv.health.timeout", bound.health.timeout);
    return bound;
  }

  /** Spring Boot's own check would print the value of a misspelled password property. */
  private static void requireKnown(
      ConfigurationPropertyName name, ConfigurationPropertySource source) {
    boolean known =
        LOCK.isAncestorOf(name)
            || (name.isLastElementIndexed() && name.getParent().equals(ROOT.append("endpoints")))
            || NAMES.stream().map(ConfigurationPropertyName::of).anyMatch(name::equals);
    if (!known) {
      ConfigurationProperty property = source.getConfigurationProperty(name);
      Object origin = property == null ? null : property.getOrigin();
      throw new StartupException(
          "Unknown property " + name + (origin == null ? "." : " (" + origin + ")."),
          "Correct or remove it. The properties are "
              + String.join(", ", NAMES)
              + " and raftkv.lock.*.");
    }
  }

  /**
   * Whether the application uses a cluster. Without endpoints, optional imports are skipped, so
   * that it can run where there is none.
   */
  boolean isActive(ConfigurableEnvironment environment) {
    return enabled && !(endpoints.isEmpty() && ImportedProperties.areOptional(environment));
  }

  /** Whether Spring AOT is analyzing the application at build time, when there is no cluster. */
  static boolean isBuildTime() {
    return Boolean.getBoolean(AbstractAotProcessor.AOT_PROCESSING);
  }

  /** Creates a client, which has not contacted the cluster yet. */
  KvClient newClient() {
    ClientConfig plain = withEndpoints().withTimeout(timeout);
    TlsConfig files = tlsFiles();
    KvClient.Builder builder =
        KvClient.builder(files == null ? plain : plain.withTls(files)).discovery(discovery);
    setServerName(builder, files != null);
    String user = nonEmpty(username);
    String secret = nonEmpty(password);
    requireBoth("raftkv.username", user, "raftkv.password", secret);
    if (user != null && secret != null) {
      builder.credentials(user, secret);
    }
    try {
      return builder.connect();
    } catch (IllegalArgumentException invalid) {
      throw files == null
          ? invalid("raftkv.endpoints", invalid, "Set raftkv.tls.ca, or correct the endpoint.")
          : invalid("raftkv.tls", invalid, "Correct the file, or the property that names it.");
    }
  }

  /** Whether the cluster may just be down, as opposed to a setting that is certainly wrong. */
  static boolean isOutage(KvException failure) {
    return failure.isTransient() && failure.tlsProblem() == null;
  }

  /** Names the properties behind a failed request. */
  StartupException explain(String attempt, KvException failure) {
    String user = nonEmpty(username) == null ? "this client" : "user '" + username + "'";
    String action =
        switch (failure.reason()) {
          case KvException.AUTH_FAILED -> "Correct raftkv.username or raftkv.password.";
          case KvException.UNAUTHENTICATED -> "Set raftkv.username and raftkv.password.";
          case KvException.PERMISSION_DENIED, KvException.NOT_PERMITTED ->
              "Grant " + user + " read access, or correct spring.config.import.";
          default ->
              failure.tlsProblem() != null
                  ? "Check raftkv.tls.ca, raftkv.tls.cert, raftkv.tls.key, raftkv.tls.server-name and raftkv.endpoints."
                  : "Check raftkv.endpoints, and that a majority of the nodes is running."
                      + " raftkv.timeout is "
                      + timeout.toMillis()
                      + "ms.";
        };
    String where = " at " + String.join(",", endpoints) + ": ";
    return new StartupException(attempt + where + failure.getMessage(), action, failure);
  }

  private ClientConfig withEndpoints() {
    String action = "Set raftkv.endpoints to the nodes' addresses, such as node1:9001,node2:9001.";
    if (endpoints.isEmpty()) {
      throw new StartupException("raftkv.endpoints is not set.", action);
    }
    if (endpoints.stream().anyMatch(endpoint -> endpoint.contains("@"))) {
      throw new StartupException(
          "raftkv.endpoints must not contain credentials.",
          "Move them to raftkv.username and raftkv.password.");
    }
    try {
      return ClientConfig.of(endpoints);
    } catch (IllegalArgumentException malformed) {
      throw invalid("raftkv.endpoints", malformed, action);
    }
  }

  private void setServerName(KvClient.Builder builder, boolean usesTls) {
    String name = nonEmpty(tls.serverName);
    if (name == null) {
      return;
    }
    if (!usesTls) {
      throw missing("raftkv.tls.server-name", "raftkv.tls.ca");
    }
    try {
      builder.tlsServerName(name);
    } catch (IllegalArgumentException malformed) {
      throw invalid("raftkv.tls.server-name", malformed, "Set it to a host name, without a port.");
    }
  }

  private @Nullable TlsConfig tlsFiles() {
    Path ca = file("raftkv.tls.ca", tls.ca);
    Path cert = file("raftkv.tls.cert", tls.cert);
    Path key = file("raftkv.tls.key", tls.key);
    requireBoth("raftkv.tls.cert", cert, "raftkv.tls.key", key);
    if (ca == null && cert != null) {
      throw missing("raftkv.tls.cert", "raftkv.tls.ca");
    }
    return ca == null ? null : new TlsConfig(ca, cert, key);
  }

  private static @Nullable Path file(String property, @Nullable String value) {
    if (value == null || value.isEmpty()) {
      return null;
    }
    String action = "Set " + property + " to the path of a PEM file.";
    if (value.contains("-----")) {
      throw new StartupException(property + " contains PEM text instead of a path.", action);
    }
    Path path = Path.of(value).toAbsolutePath();
    if (!Files.isReadable(path)) {
      throw new StartupException(property + ": " + path + " is missing or unreadable.", action);
    }
    return path;
  }

  private static void checkTimeout(String property, Duration timeout) {
    if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofDays(1)) > 0) {
      throw new StartupException(
          property + " must be between 1ms and 1d, but is " + timeout + ".",
          "Set it to a duration such as 5s.");
    }
  }

  private static void requireBoth(
      String one, @Nullable Object oneValue, String other, @Nullable Object otherValue) {
    if ((oneValue == null) != (otherValue == null)) {
      throw oneValue == null ? missing(other, one) : missing(one, other);
    }
  }

  private static StartupException missing(String set, String unset) {
    return new StartupException(
        set + " is set, but " + unset + " is not.", "Set both properties, or neither.");
  }

  private static StartupException invalid(String property, Exception why, String action) {
    return new StartupException(property + ": " + why.getMessage(), action, why);
  }

  /** An empty value counts as unset, so that a profile or a variable can clear a property. */
  private static @Nullable String nonEmpty(@Nullable String value) {
    return value == null || value.isEmpty() ? null : value;
  }

  @Override
  public String toString() {
    return "RaftKvProperties" + endpoints;
  }
}
