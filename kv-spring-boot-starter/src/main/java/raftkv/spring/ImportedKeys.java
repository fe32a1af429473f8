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
  static final ImportedKeys UNREAD = new ImportedKeys(List.of(), Map.of(), null);

  private static final ConfigurationPropertyName ACTIVATE =
      ConfigurationPropertyName.of("spring.config.activate");
  private static final ConfigurationPropertyName ON_PROFILE = ACTIVATE.append("on-profile");

  private final List<String> prefixes;
  private final Map<String, Key> entries;

  /** A key with a condition that its prefix does not meet, even if a later prefix overrides it. */
  private final @Nullable Key condition;

  private record Key(String name, String value) implements Origin {
    @Override
    public String toString() {
      return "raftkv key " + name;
    }
  }

  private ImportedKeys(List<String> prefixes, Map<String, Key> entries, @Nullable Key condition) {
    this.prefixes = prefixes;
    this.entries = entries;
    this.condition = condition;
  }

  static ImportedKeys of(String name, String value) {
    return new ImportedKeys(List.of(), Map.of(name, new Key(name, value)), null);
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
    return new ImportedKeys(all.stream().distinct().toList(), Map.of(), null);
  }

  /** Returns a copy with the entries that the function finds for each prefix. */
  ImportedKeys read(Function<String, Iterable<KvEntry>> store) {
    Map<String, Key> merged = new LinkedHashMap<>();
    Key unmet = null;
    for (String prefix : prefixes) {
      Map<String, Key> layer = new LinkedHashMap<>();
      for (KvEntry entry : store.apply(prefix)) {
        if (!entry.key().endsWith("/")) {
          String name = propertyName(entry.key().substring(prefix.length()));
          Key key = new Key(entry.key(), entry.value().toText());
          layer.put(name, key);
          unmet = isUnmetCondition(name, key.value(), prefix) ? key : unmet;
        }
      }
      removeOverridden(merged, layer.keySet());
      merged.putAll(layer);
    }
    return new ImportedKeys(prefixes, merged, unmet);
  }

  /** Slashes become dots, except in a map's key in brackets, such as {@code [text/html]}. */
  private static String propertyName(String key) {
    char[] name = key.toCharArray();
    int depth = 0;
    for (int at = 0; at < name.length; at++) {
      if (name[at] == '[') {
        depth++;
      } else if (name[at] == ']' && depth > 0) {
        depth--;
      } else if (name[at] == '/' && depth == 0) {
        name[at] = '.';
      }
    }
    return new String(name);
  }

  /** A profile's prefix is read only with that profile, so it meets that one condition. */
  private static boolean isUnmetCondition(String text, String value, String prefix) {
    ConfigurationPropertyName name = ConfigurationPropertyName.adapt(text, '.');
    boolean isProfile = ON_PROFILE.equals(name) || ON_PROFILE.isParentOf(name);
    return ACTIVATE.isAncestorOf(name)
        && !(isProfile && prefix.endsWith("," + value.strip() + "/"));
  }

  /** Throws if some keys were meant to apply only under a condition, which nothing evaluates. */
  void requireUnconditional() {
    if (condition != null) {
      throw new StartupException(
          "The key "
              + condition.name()
              + " has no effect, so the keys beside it would always apply.",
          "Delete it, and put the keys of a profile under PREFIX,profile/, as in config/app,prod/.");
    }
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
