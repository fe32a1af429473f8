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
import org.springframework.boot.origin.Origin;
import org.springframework.core.env.Environment;
import raftkv.client.KvEntry;

/**
 * The keys of one {@code raftkv:} location at one log index, by property name. Immutable. It
 * includes the profiles' keys, so that they change in the same step.
 */
final class ImportedKeys {
  static final ImportedKeys UNREAD = new ImportedKeys(List.of(), Map.of());

  private final List<String> prefixes;
  private final Map<String, Key> entries;

  private record Key(String name, String value) implements Origin {
    @Override
    public String toString() {
      return "raftkv key " + name;
    }
  }

  private ImportedKeys(List<String> prefixes, Map<String, Key> entries) {
    this.prefixes = prefixes;
    this.entries = entries;
  }

  static ImportedKeys of(String name, String value) {
    return new ImportedKeys(List.of(), Map.of(name, new Key(name, value)));
  }

  /** The prefixes to read; later ones win. */
  List<String> prefixes() {
    return prefixes;
  }

  /** Derives a location's prefixes, as Spring Cloud Consul does. The result has no keys yet. */
  static ImportedKeys under(String given, Environment environment) {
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
    return new ImportedKeys(all.stream().distinct().toList(), Map.of());
  }

  /** Returns a copy with the entries that the function finds for each prefix. */
  ImportedKeys read(Function<String, Iterable<KvEntry>> store) {
    Map<String, Key> merged = new LinkedHashMap<>();
    for (String prefix : prefixes) {
      Map<String, Key> layer = new LinkedHashMap<>();
      for (KvEntry entry : store.apply(prefix)) {
        if (!entry.key().endsWith("/")) {
          layer.put(
              entry.key().substring(prefix.length()).replace('/', '.'),
              new Key(entry.key(), entry.value().toText()));
        }
      }
      removeOverridden(merged, layer.keySet());
      merged.putAll(layer);
    }
    return new ImportedKeys(prefixes, merged);
  }

  /** As between files, {@code max-size} overrides {@code maxSize}, and a list replaces a list. */
  private static void removeOverridden(Map<String, Key> lower, Set<String> higher) {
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
  Set<String> changesSince(ImportedKeys older) {
    Set<String> names = new TreeSet<>(entries.keySet());
    names.addAll(older.entries.keySet());
    names.removeIf(name -> Objects.equals(value(name), older.value(name)));
    return names;
  }

  String[] names() {
    return entries.keySet().toArray(String[]::new);
  }

  @Nullable String value(String name) {
    Key key = entries.get(name);
    return key == null ? null : key.value();
  }

  @Nullable Origin origin(String name) {
    return entries.get(name);
  }
}
