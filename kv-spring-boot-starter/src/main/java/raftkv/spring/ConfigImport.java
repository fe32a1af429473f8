package raftkv.spring;

import java.util.ArrayList;
import java.util.List;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.boot.logging.DeferredLog;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;

/**
 * Implements {@code spring.config.import=raftkv:PREFIX} at startup; {@link ConfigRefresher} takes
 * over from there.
 *
 * <p>While Spring Boot processes imports, a location yields only an empty property source. It is
 * filled right afterwards, because the connection settings may be in a file that Boot loads later,
 * such as that of a profile.
 */
final class ConfigImport
    implements ConfigDataLocationResolver<ConfigImport.Location>,
        ConfigDataLoader<ConfigImport.Location>,
        ApplicationListener<ApplicationEnvironmentPreparedEvent>,
        Ordered {
  private static final String SCHEME = "raftkv:";
  private static final String SOURCE_OF_EVERY_TEST = "Inlined Test Properties";

  /** One item of {@code spring.config.import}. */
  static final class Location extends ConfigDataResource {
    private final String prefix;
    private final boolean required;

    private Location(String prefix, boolean required) {
      super(!required);
      this.prefix = prefix;
      this.required = required;
    }

    /** As written; empty for the default prefixes. */
    String prefix() {
      return prefix;
    }

    boolean isRequired() {
      return required;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Location that && toString().equals(that.toString());
    }

    @Override
    public int hashCode() {
      return toString().hashCode();
    }

    @Override
    public String toString() {
      return (required ? "" : ConfigDataLocation.OPTIONAL_PREFIX) + SCHEME + prefix;
    }
  }

  /**
   * Lets later post-processors see the keys. Spring Boot 3 has no such interface, and leaves it all
   * to the listener.
   */
  static final class Early implements EnvironmentPostProcessor, Ordered {
    private final Log log;

    Early(DeferredLogFactory logs) {
      log = logs.getLog(ConfigImport.class);
    }

    @Override
    public int getOrder() {
      return ConfigDataEnvironmentPostProcessor.ORDER + 1;
    }

    @Override
    public void postProcessEnvironment(
        ConfigurableEnvironment environment, SpringApplication application) {
      if (hasEndpoints(environment)) {
        fill(environment, log);
      }
    }
  }

  @Override
  public boolean isResolvable(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return location.hasPrefix(SCHEME);
  }

  @Override
  public List<Location> resolve(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    String prefix = location.getNonPrefixedValue(SCHEME);
    if (prefix.startsWith("//") || prefix.contains(";") || prefix.contains("${")) {
      throw new StartupException(
          "A raftkv: location in spring.config.import is not a key prefix: it starts with //, or"
              + " contains a semicolon or an unresolved placeholder.",
          "Write it as raftkv:config/app/, separate locations with commas, and put the nodes'"
              + " addresses in raftkv.endpoints.");
    }
    return List.of(new Location(prefix, !location.isOptional()));
  }

  @Override
  public ConfigData load(ConfigDataLoaderContext context, Location location) {
    return new ConfigData(List.of(new ImportedProperties(location).newSource()));
  }

  /** Runs after the post-processors, and before logging is set up. */
  @Override
  public int getOrder() {
    return LoggingApplicationListener.DEFAULT_ORDER - 1;
  }

  @Override
  public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
    DeferredLog log = new DeferredLog();
    if (hasEndpoints(event.getEnvironment())) {
      fill(event.getEnvironment(), log);
    }
    event
        .getSpringApplication()
        .addInitializers(context -> {
          log.switchTo(ConfigImport.class);
          fill(context.getEnvironment(), log);
        });
  }

  /**
   * Whether there are imports, and their endpoints are known. An initializer may add them, and in a
   * Spring test it may replace those of the developer's real cluster.
   */
  private static boolean hasEndpoints(ConfigurableEnvironment environment) {
    return !ImportedProperties.in(environment).isEmpty()
        && !environment.getPropertySources().contains(SOURCE_OF_EVERY_TEST)
        && !RaftKvProperties.of(environment).endpoints().isEmpty();
  }

  /** Reads the imports, unless that was already tried. The client lives for this call only. */
  static void fill(ConfigurableEnvironment environment, Log log) {
    List<ImportedProperties> sources =
        ImportedProperties.in(environment).stream()
            .filter(source -> source.keys() == ImportedKeys.UNREAD)
            .toList();
    if (sources.isEmpty() || RaftKvProperties.isBuildTime()) {
      return;
    }
    RaftKvProperties properties = RaftKvProperties.of(environment);
    if (!properties.enabled()) {
      return;
    }
    sources.forEach(each -> each.set(ImportedKeys.under(each.location().prefix(), environment)));
    if (!properties.isActive(environment)) {
      log.warn("Starting without raft-kv, because raftkv.endpoints is not set");
      return;
    }
    read(sources, properties, ImportedProperties.areOptional(environment), log);
  }

  private static void read(
      List<ImportedProperties> sources, RaftKvProperties properties, boolean optional, Log log) {
    List<String> prefixes =
        sources.stream().flatMap(each -> each.keys().prefixes().stream()).toList();
    try (KvClient client = properties.newClient()) {
      ListPage position = position(client, prefixes.get(0));
      long index = position.index();
      ImportedProperties.clusterOf(sources).observe(position.by().clusterId(), index);
      List<ImportedKeys> read =
          sources.stream().map(s -> s.keys().read(prefix -> list(client, prefix, index))).toList();
      read.forEach(ImportedKeys::requireUnconditional);
      ImportedProperties.set(sources, read);
      for (ImportedKeys keys : read) {
        log.info("Imported " + keys.names().length + " properties from " + keys.prefixes());
      }
    } catch (KvException failed) {
      StartupException explained = properties.explain("Cannot import " + prefixes, failed);
      if (!RaftKvProperties.isOutage(failed) || !optional) {
        throw explained;
      }
      log.warn("Starting without the optional configuration. " + explained.problem());
    }
  }

  /** Reads the cluster's id and current index, with only the permission for a prefix. */
  static ListPage position(KvClient client, String prefix) {
    PageRequest oneKey = PageRequest.of(prefix).withSize(1).with(PageRequest.Part.KEYS);
    return client.list(oneKey, ReadMode.LINEARIZABLE);
  }

  /** Reads all keys with a prefix as they were at a committed index. */
  static List<KvEntry> list(KvClient client, String prefix, long index) {
    List<KvEntry> entries = new ArrayList<>();
    PageRequest request = PageRequest.of(prefix);
    while (true) {
      ListPage page = client.list(request, ReadMode.LINEARIZABLE.at(index));
      entries.addAll(page.entries());
      if (page.nextPageToken().isEmpty()) {
        return entries;
      }
      request = request.after(page);
    }
  }
}
