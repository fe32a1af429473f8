package raftkv.spring;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import raftkv.spring.internal.KnownCluster;

/**
 * The current keys of one {@code raftkv:} location. Its property source stays in the environment
 * for good, and reads from here. So a change also passes through libraries that wrap property
 * sources, for example to decrypt values. Thread-safe.
 */
final class ImportedProperties {
  private final ConfigImport.Location location;
  private final KnownCluster cluster = new KnownCluster();
  private volatile ImportedKeys keys = ImportedKeys.UNREAD;

  /** What a thread sees instead of the keys while it tries out a change. */
  @SuppressWarnings("ThreadLocalUsage") // Each import has its own preview, which is soon removed.
  private final ThreadLocal<@Nullable ImportedKeys> previewed = new ThreadLocal<>();

  ImportedProperties(ConfigImport.Location location) {
    this.location = location;
  }

  /** Finds the imports by their sources' underlying objects, which wrappers pass on. */
  static List<ImportedProperties> in(ConfigurableEnvironment environment) {
    return leaves(environment.getPropertySources().stream())
        .map(PropertySource::getSource)
        .filter(ImportedProperties.class::isInstance)
        .map(ImportedProperties.class::cast)
        .toList();
  }

  /** Whether a source is that of an import, or contains one. */
  static boolean isIn(PropertySource<?> source) {
    return leaves(Stream.of(source))
        .anyMatch(leaf -> leaf.getSource() instanceof ImportedProperties);
  }

  /** Whether there are imports, and all are optional. */
  static boolean areOptional(ConfigurableEnvironment environment) {
    List<ImportedProperties> imports = in(environment);
    return !imports.isEmpty() && imports.stream().noneMatch(each -> each.location.isRequired());
  }

  private static Stream<PropertySource<?>> leaves(Stream<PropertySource<?>> sources) {
    return sources.flatMap(source ->
        source instanceof CompositePropertySource composite
            ? leaves(composite.getPropertySources().stream())
            : Stream.<PropertySource<?>>of(source));
  }

  /** Throws if a library has replaced an import's source with one that would hide changes. */
  static void requireLive(ConfigurableEnvironment environment) {
    for (PropertySource<?> source : leaves(environment.getPropertySources().stream()).toList()) {
      if (source.getName().matches("(optional:)?raftkv:.*")
          && !(passesOn(source, "first") && passesOn(source, "second"))) {
        throw new StartupException(
            "The property source '%s' was replaced by a %s, which does not pass changes on."
                .formatted(source.getName(), source.getClass().getName()),
            "Make that library skip "
                + Source.class.getName()
                + ", or set raftkv.config.refresh=false.");
      }
    }
  }

  private static boolean passesOn(PropertySource<?> source, String value) {
    String name = "raftkv.probe";
    return source.getSource() instanceof ImportedProperties imported
        && preview(
            List.of(imported),
            List.of(ImportedKeys.of(name, value)),
            () -> value.equals(source.getProperty(name)));
  }

  ConfigImport.Location location() {
    return location;
  }

  /** The cluster from which imports are read. They all share that of the first. */
  static KnownCluster clusterOf(List<ImportedProperties> imports) {
    return imports.get(0).cluster;
  }

  ImportedKeys keys() {
    ImportedKeys preview = previewed.get();
    return preview == null ? keys : preview;
  }

  void set(ImportedKeys next) {
    keys = next;
  }

  static void set(List<ImportedProperties> imports, List<ImportedKeys> next) {
    for (int i = 0; i < imports.size(); i++) {
      imports.get(i).set(next.get(i));
    }
  }

  /** Runs an action for which the imports have other keys. Other threads do not see them. */
  static <T> T preview(
      List<ImportedProperties> imports, List<ImportedKeys> next, Supplier<T> action) {
    try {
      for (int i = 0; i < imports.size(); i++) {
        imports.get(i).previewed.set(next.get(i));
      }
      return action.get();
    } finally {
      imports.forEach(each -> each.previewed.remove());
    }
  }

  PropertySource<?> newSource() {
    return new Source(this);
  }

  private static final class Source extends EnumerablePropertySource<ImportedProperties>
      implements OriginLookup<String> {
    Source(ImportedProperties imported) {
      super(imported.location.toString(), imported);
    }

    @Override
    public String[] getPropertyNames() {
      return source.keys().names();
    }

    @Override
    public boolean containsProperty(String name) {
      return getProperty(name) != null;
    }

    @Override
    public @Nullable String getProperty(String name) {
      return source.keys().value(name);
    }

    @Override
    public @Nullable Origin getOrigin(String name) {
      return source.keys().origin(name);
    }
  }
}
