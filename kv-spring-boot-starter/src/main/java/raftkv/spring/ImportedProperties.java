package raftkv.spring;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.env.PropertySourceInfo;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import raftkv.client.KvEntry;

/**
 * The properties of one {@code raftkv:} location at one log index. Immutable: a refresh replaces
 * the whole source. It includes the profiles' keys, so that they change in the same step.
 */
final class ImportedProperties extends EnumerablePropertySource<ConfigImport.Location>
    implements OriginLookup<String>, PropertySourceInfo {
  private final List<String> prefixes;
  private final Map<String, KvEntry> entries;

  private record KeyOrigin(String key) implements Origin {
    @Override
    public String toString() {
      return "raftkv key " + key;
    }
  }

  /** An empty source that reserves the location's rank among the others. */
  ImportedProperties(ConfigImport.Location location) {
    this(location, List.of(), Map.of());
  }

  private ImportedProperties(
      ConfigImport.Location location, List<String> prefixes, Map<String, KvEntry> entries) {
    super(location.toString(), location);
    this.prefixes = prefixes;
    this.entries = entries;
  }

  static List<ImportedProperties> in(ConfigurableEnvironment environment) {
    return environment.getPropertySources().stream()
        .filter(ImportedProperties.class::isInstance)
        .map(ImportedProperties.class::cast)
        .toList();
  }

  /** The prefixes to read; later ones win. Empty until {@link #withProfilesOf}. */
  List<String> prefixes() {
    return prefixes;
  }

  /** Derives the prefixes, as Spring Cloud Consul does. */
  ImportedProperties withProfilesOf(Environment environment) {
    String given = source.prefix();
    List<String> stems = List.of(given.replaceFirst("/$", ""));
    if (given.isEmpty()) {
      String name = environment.getProperty("spring.application.name", "application");
      stems = List.of("config/application", "config/" + name);
    }
    String[] active = environment.getActiveProfiles();
    List<String> all = new ArrayList<>();
    for (String stem : stems) {
      all.add(stem + "/");
      for (String profile : active.length > 0 ? active : environment.getDefaultProfiles()) {
        // Without profiles, permission to read the prefix itself must be enough.
        if (!profile.equals("default")) {
          all.add(stem + "," + profile + "/");
        }
      }
    }
    return new ImportedProperties(source, all.stream().distinct().toList(), entries);
  }

  /** Returns a copy with the entries that the function finds for each prefix. */
  ImportedProperties read(Function<String, Iterable<KvEntry>> store) {
    Map<String, KvEntry> merged = new LinkedHashMap<>();
    for (String prefix : prefixes) {
      Map<String, KvEntry> layer = new LinkedHashMap<>();
      for (KvEntry entry : store.apply(prefix)) {
        if (!entry.key().endsWith("/")) {
          layer.put(entry.key().substring(prefix.length()).replace('/', '.'), entry);
        }
      }
      removeOverridden(merged, layer.keySet());
      merged.putAll(layer);
    }
    return new ImportedProperties(source, prefixes, merged);
  }

  /** As between files, {@code max-size} overrides {@code maxSize}, and a list replaces a list. */
  private static void removeOverridden(Map<String, KvEntry> lower, Set<String> higher) {
    Set<ConfigurationPropertyName> overridden = new HashSet<>();
    for (String text : higher) {
      ConfigurationPropertyName name = ConfigurationPropertyName.adapt(text, '.');
      overridden.add(name);
      for (int i = 1; i < name.getNumberOfElements(); i++) {
        if (name.getElement(i, Form.UNIFORM).equals("0")) {
          overridden.add(name.chop(i));
          break;
        }
      }
    }
    overridden.remove(ConfigurationPropertyName.EMPTY);
    lower
        .keySet()
        .removeIf(text -> isAmong(ConfigurationPropertyName.adapt(text, '.'), overridden));
  }

  private static boolean isAmong(
      ConfigurationPropertyName name, Set<ConfigurationPropertyName> overridden) {
    for (int i = 1; i < name.getNumberOfElements(); i++) {
      if (name.getElement(i, Form.UNIFORM).matches("[0-9]+") && overridden.contains(name.chop(i))) {
        return true;
      }
    }
    return overridden.contains(name);
  }

  /** Returns the properties that were added, changed or removed. */
  Set<String> changesSince(ImportedProperties older) {
    Set<String> names = new TreeSet<>(entries.keySet());
    names.addAll(older.entries.keySet());
    names.removeIf(name -> Objects.equals(getProperty(name), older.getProperty(name)));
    return names;
  }

  @Override
  public String[] getPropertyNames() {
    return entries.keySet().toArray(String[]::new);
  }

  @Override
  public boolean containsProperty(String name) {
    return entries.containsKey(name);
  }

  @Override
  public @Nullable String getProperty(String name) {
    KvEntry entry = entries.get(name);
    return entry == null ? null : entry.value().toText();
  }

  @Override
  public @Nullable Origin getOrigin(String name) {
    KvEntry entry = entries.get(name);
    return entry == null ? null : new KeyOrigin(entry.key());
  }

  @Override
  public boolean isImmutable() {
    return true;
  }
}
