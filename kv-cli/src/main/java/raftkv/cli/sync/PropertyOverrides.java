package raftkv.cli.sync;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * What a properties file overrides in earlier ones. Spring Boot takes a list from one file only,
 * and ignores differences in spelling. Once the files are one set of keys, it could do neither.
 *
 * <pre>
 * earlier          later         result
 * a[0], a[1]       a[0], or a    the earlier keys are removed
 * a                a[0]          the same
 * a[404]           a[500]        both stay: without an element 0, this is a map
 * a[404]           a[0], or a    refused: a list has no gaps, and a map would keep a[404]
 * a[0]             a[]           refused: only Spring Boot's own reader takes a[] for a list
 * a[0], a[1]       a[1]          refused, as by Spring Boot
 * a.0, a.1         a.0           refused: a.1 goes if this is a list, and stays in a map
 * max-size         maxSize       refused: both would be written
 * </pre>
 */
final class PropertyOverrides {
  private static final Pattern INDEX = Pattern.compile("\\[\\d++]|[./]\\d++(?=[./\\[]|\\z)");
  private static final Set<String> FIRST = Set.of("[0]", ".0", "/0");

  private final Source later;
  private final Set<String> keys = new HashSet<>();

  /** The later file's values and lists, by their relaxed names. */
  private final Map<String, Name> replacing = new HashMap<>();

  /** The relaxed names of the lists of which it has other elements than the first. */
  private final Set<String> continued = new HashSet<>();

  /**
   * A key, or the list that it belongs to.
   *
   * @param index as written, such as [1] or .1; empty for the key itself
   */
  private record Name(String text, String index) {
    boolean isFirst() {
      return FIRST.contains(index);
    }

    /** Whether it may as well be a map's key. */
    boolean isDotted() {
      return !index.isEmpty() && !index.startsWith("[");
    }
  }

  PropertyOverrides(Source later) {
    this.later = later;
    later.keys().forEach(this::add);
  }

  private void add(String key) {
    keys.add(key);
    for (Name name : namesOf(key, later)) {
      if (name.index.isEmpty() || name.isFirst()) {
        replacing.put(relaxed(name.text), name);
      } else if (!name.isDotted()) {
        continued.add(relaxed(name.text));
      }
    }
    later.checkNode(Source.NO_LINE, 0, replacing.size() + continued.size());
  }

  /** Returns the earlier keys that must go, apart from those that the later file sets again. */
  List<String> replacedIn(Source earlier) {
    Set<String> maps = mapsIn(earlier);
    return earlier.keys().filter(key -> isReplaced(key, earlier, maps)).toList();
  }

  /** Returns the overridden names whose indexes have a gap, so that they cannot be lists. */
  private Set<String> mapsIn(Source earlier) {
    Map<String, Set<String>> indexes = new HashMap<>();
    earlier
        .keys()
        .flatMap(key -> namesOf(key, earlier).stream())
        .filter(old -> old.index.startsWith("[") && replacing.containsKey(relaxed(old.text)))
        .forEach(old -> indexes.computeIfAbsent(old.text, _ -> new HashSet<>()).add(old.index));
    indexes
        .values()
        .removeIf(all -> IntStream.range(0, all.size()).allMatch(i -> all.contains("[" + i + "]")));
    return indexes.keySet();
  }

  private boolean isReplaced(String key, Source earlier, Set<String> maps) {
    for (Name old : namesOf(key, earlier)) {
      Name name = replacing.get(relaxed(old.text));
      if (name == null) {
        if ((old.isFirst() || old.index.isEmpty()) && continued.contains(relaxed(old.text))) {
          throw later.mistake("it sets a part of the list '" + old.text + "': set all of it");
        }
      } else if (!keys.contains(key) && (!old.isDotted() || old.isFirst() || name.isFirst())) {
        if (!name.text.equals(old.text) || name.isDotted() || old.isDotted()) {
          boolean isSpelledAlike = name.text.equals(old.text);
          throw later.mistake(
              ("'" + name.text + name.index + "' would not override '" + key + "' of an earlier")
                  + (isSpelledAlike
                      ? " file: write a list as a[0], or set all keys of a map again"
                      : " file: spell them alike"));
        }
        if (maps.contains(old.text)) {
          String remedy = "set it again, or remove it from the earlier file";
          throw later.mistake("it would remove '" + key + "', which is a map's key: " + remedy);
        }
        return true;
      }
    }
    return false;
  }

  /** Returns the lists around a key from the outermost, and then the key. */
  private static List<Name> namesOf(String key, Source source) {
    List<Name> names = new ArrayList<>();
    for (Matcher index = INDEX.matcher(key); index.find(); ) {
      names.add(new Name(key.substring(0, index.start()), index.group()));
      source.checkNode(Source.NO_LINE, names.size(), 0);
    }
    names.add(new Name(key, ""));
    return names;
  }

  /** Returns the same text for all names that Spring Boot takes for one property. */
  static String relaxed(String name) {
    return name.toLowerCase(Locale.ROOT)
        .replace("[]", "")
        .replace('.', '/')
        .replace('[', '/')
        .replace("]", "")
        .replace("-", "")
        .replace("_", "");
  }
}
