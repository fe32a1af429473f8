package raftkv.cli.sync;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.CommandText;
import raftkv.cli.load.ConfigFormat;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.undo.ExportedState;
import raftkv.cli.undo.RevertPlan;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;

/** The entries that a reader has found, by their names below the prefix. It enforces the limits. */
final class Source {
  /** Of nested maps, lists and folders. */
  static final int MAX_DEPTH = 64;

  /** Of values, maps, lists and folders. It bounds the work on those that yield no key. */
  static final int MAX_NODES = 2 * ConfigFormat.MAX_KEYS;

  /** For a mistake that is not in one line. */
  static final long NO_LINE = 0;

  /** Spring Boot applies a document with such a key only under that condition. */
  private static final Pattern ACTIVATION =
      Pattern.compile("(?i)spring[./]config[./]activate[./](on[-_]?profile([./\\[]\\d+]?)?$)?");

  private static final String PROFILE_OF_PREFIX = "(,[^,/]+)?/$";

  private final String name;
  private final String prefix;
  private final LoadEntry.Limits limits;
  private final TreeMap<byte[], Value> entries = new TreeMap<>(Arrays::compareUnsigned);
  private final List<String> warnings = new ArrayList<>();

  /** The last part that has replaced each key. */
  private final Map<String, Source> overriding = new HashMap<>();

  private @Nullable Source whole;
  private long bytes;

  /**
   * The value of a key.
   *
   * @param variables what it has expanded, if it is from one of several .env files
   */
  private record Value(
      KvValue value, long line, boolean isLeased, Map<String, KvValue> variables) {}

  Source(String name, String prefix, LoadEntry.Limits limits) {
    this.name = name;
    this.prefix = prefix;
    this.limits = limits;
  }

  /** Returns an empty source for one of the files that this one merges. */
  Source part(String fileName) {
    Source part = new Source(fileName, prefix, limits);
    part.whole = this;
    return part;
  }

  String name() {
    return name;
  }

  int size() {
    return entries.size();
  }

  /** What the user should know about the source. Readers add to it. */
  List<String> warnings() {
    return warnings;
  }

  /** Of keys and values. */
  long bytes() {
    return bytes;
  }

  Stream<String> keys() {
    return entries.keySet().stream().map(Keys::of);
  }

  /** Adds an entry, and refuses a second one with its key. */
  void add(long line, String key, KvValue value, boolean isLeased) {
    Value earlier = put(key, new Value(value, line, isLeased, Map.of()));
    if (earlier != null) {
      throw collision(line, key, earlier.line());
    }
  }

  /**
   * Adds an entry, for a format in which the last one with a key wins.
   *
   * @param variables those that the value has expanded
   */
  void set(long line, String key, KvValue value, Map<String, KvValue> variables) {
    Map<String, KvValue> all = new HashMap<>(whole == null ? Map.of() : variables);
    if (all.remove(key) != null) {
      // A=${A}:x depends on whatever the previous A did.
      all.putAll(Objects.requireNonNull(find(key)).variables());
    }
    var _ = put(key, new Value(value, line, false, Map.copyOf(all)));
  }

  /** Adds the entries of a part, which replace those with their keys. */
  void setAll(Source part) {
    part.entries.forEach((key, value) -> {
      if (entries.put(key, value) != null) {
        overriding.put(Keys.of(key), part);
      }
    });
  }

  /**
   * Refuses a part that has changed a variable which another key had expanded: Compose would leave
   * the old value there, but Next.js and Vite would put in the new one.
   */
  void checkExpansions() {
    entries.forEach((key, value) -> {
      for (Map.Entry<String, KvValue> used : value.variables().entrySet()) {
        Source part = overriding.get(used.getKey());
        Value later = part == null ? null : part.find(used.getKey());
        if (part != null && later != null && !later.value().equals(used.getValue())) {
          String stale =
              "'%1$s' was expanded with the earlier ${%2$s}: set '%1$s' in full after this line";
          throw part.mistake(later.line(), stale.formatted(Keys.of(key), used.getKey()));
        }
      }
    });
  }

  void remove(String key) {
    entries.remove(Keys.toBytes(key));
  }

  /** Returns the key's value here, or else in the files that were merged before this one. */
  @Nullable KvValue get(String key) {
    Value found = find(key);
    return found == null ? null : found.value();
  }

  private @Nullable Value find(String key) {
    Value found = entries.get(Keys.toBytes(key));
    return found != null || whole == null ? found : whole.find(key);
  }

  private @Nullable Value put(String key, Value value) {
    byte[] keyBytes = Keys.toBytes(key);
    byte[] valueBytes = value.value().toBytes();
    try {
      LoadEntry.checkSizes(Keys.toBytes(prefix + key), valueBytes, limits);
    } catch (UsageError tooLarge) {
      throw mistake(value.line(), "shorten '" + key + "': " + tooLarge.getMessage());
    }
    checkActivation(key, value);
    Value earlier = entries.put(keyBytes, value);
    bytes += keyBytes.length + valueBytes.length;
    checkLimit(value.line(), entries.size(), ConfigFormat.MAX_KEYS, "keys");
    checkLimit(value.line(), bytes, ConfigFormat.MAX_BYTES, "bytes of keys and values");
    return earlier;
  }

  /** Keys have no conditions: they would apply to everybody who imports the prefix. */
  private void checkActivation(String key, Value value) {
    Matcher activation = ACTIVATION.matcher(key);
    if (!activation.lookingAt()) {
      return;
    }
    String profile = activation.group(1) == null ? "" : value.value().toText().strip();
    if (!prefix.endsWith("," + profile + "/") || profile.isEmpty()) {
      throw mistake(
          value.line(),
          ("'" + key + "' would be ignored, and the settings would always apply: ")
              + ("sync them from a file of their own to " + prefixOf(profile)));
    }
  }

  /** Where the Spring Boot starter reads a profile's keys. A placeholder replaces an expression. */
  String prefixOf(String profile) {
    String name = profile.matches("[\\w.-]+") ? profile : "PROFILE";
    return "'" + prefix.replaceFirst(PROFILE_OF_PREFIX, "") + "," + name + "/'";
  }

  /** Returns a key of another store without its old prefix. */
  String strip(long line, String key, String old) {
    if (!old.isEmpty() && !old.endsWith("/")) {
      throw mistake(
          line, "the old prefix must end in /: use --strip-prefix " + CommandText.word(old + "/"));
    }
    if (!key.startsWith(old)) {
      throw mistake(
          line,
          "'"
              + key
              + "' is not under '"
              + old
              + "': export only that prefix, or change --strip-prefix");
    }
    return key.substring(old.length());
  }

  /** Checks the depth of a node, and the number of nodes so far. */
  void checkNode(long line, int depth, long nodes) {
    checkLimit(line, depth, MAX_DEPTH, "levels of nesting");
    checkLimit(line, nodes, MAX_NODES, "values, lists, maps or folders");
  }

  void checkLimit(long line, long amount, long limit, String unit) {
    if (amount > limit) {
      throw mistake(
          line,
          "more than " + limit + " " + unit + ": split the source, or use 'load' for bulk data");
    }
  }

  /** An empty source usually means that the command that produced it has failed. */
  void checkNotEmpty() {
    if (entries.values().stream().allMatch(Value::isLeased)) {
      String what = entries.isEmpty() ? "it has no keys" : "it has only keys with a lease";
      throw mistake(what + ": check it, or use 'del --prefix' to empty a prefix");
    }
  }

  UsageError collision(long line, String key, long earlierLine) {
    return mistake(
        line, "'" + key + "' is also set in line " + earlierLine + ": remove or rename one");
  }

  UsageError mistake(String what) {
    return mistake(NO_LINE, what);
  }

  UsageError mistake(long line, String what) {
    return new UsageError((line == NO_LINE ? "" : "line " + line + " of ") + name + ": " + what);
  }

  /** Returns the entries under the prefix, as the target of a plan. */
  RevertPlan.State state() {
    Iterator<Map.Entry<byte[], Value>> rest = entries.entrySet().iterator();
    return () -> {
      if (!rest.hasNext()) {
        return null;
      }
      Map.Entry<byte[], Value> next = rest.next();
      long lease = next.getValue().isLeased() ? ExportedState.SOME_LEASE : 0;
      return new KvEntry(prefix + Keys.of(next.getKey()), next.getValue().value(), 0, 0, 0, lease);
    };
  }
}
