package raftkv.cli.sync;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.cli.load.ConfigFormat;

/**
 * Lays the documents of several files over each other, as Spring Boot and Helm do. What these two
 * would merge differently is refused.
 *
 * <pre>
 * earlier      later        result
 * map          map          both maps' members, merged
 * not a map    not a map    the later one; a list is replaced whole
 * otherwise                 refused: "db:" without its children must not delete db/
 * </pre>
 *
 * <p>Files of names and values merge name by name: .env files as Compose does, and properties with
 * the {@link PropertyOverrides} of Spring Boot.
 */
final class Merge {
  static final String FORMATS =
      "only JSON and YAML files, or .env files, or properties files can be merged:"
          + " convert it, or give one --from";

  /** What follows a list's first index. A list is replaced whole, whatever its elements are. */
  private static final Pattern IN_ELEMENT = Pattern.compile("(?s)(?<=[./]0|\\[0])[./\\[].*");

  private static final Pattern FIRST_INDEX = Pattern.compile("([./]0|\\[0])$");

  private final Source result;

  /** The names of the earlier files' values and lists. */
  private final Set<String> names = new HashSet<>();

  /** The same, by what Spring Boot takes them for. */
  private final Map<String, String> namesByProperty = new HashMap<>();

  /** Of all files. JSON counts as YAML. */
  private @Nullable ConfigFormat format;

  private @Nullable Tree merged;
  private long fileBytes;
  private long keys;
  private long bytes;
  private long nodes;

  Merge(Source result) {
    this.result = result;
  }

  /** Called before each file is added. */
  void checkFormat(ConfigFormat next, Source file) {
    ConfigFormat kind = next == ConfigFormat.JSON ? ConfigFormat.YAML : next;
    if (!Set.of(ConfigFormat.YAML, ConfigFormat.ENV, ConfigFormat.PROPERTIES).contains(kind)
        || (format != null && format != kind)) {
      throw file.mistake(FORMATS);
    }
    format = kind;
  }

  /** Adds the next .env or properties file, which has its entries. */
  void addKeys(int size, Source file) {
    count(size, file);
    if (format == ConfigFormat.PROPERTIES) {
      new PropertyOverrides(file).replacedIn(result).forEach(result::remove);
    }
    result.setAll(file);
  }

  /**
   * Adds the next document, which must be valid by itself.
   *
   * @param file has no entries yet
   */
  void add(Tree document, int size, Source file) {
    if (document.equals(Tree.NULL)) {
      throw file.mistake("it is blank: check it, or write {} for a file without settings");
    }
    nodes += document.addTo(file);
    result.checkNode(Source.NO_LINE, 0, nodes);
    count(size, file);
    checkSpelling(file);
    merged = merged == null ? document : over(merged, new Tree.Member(1, "", document), "", file);
  }

  private void count(int size, Source file) {
    fileBytes += size;
    keys += file.size();
    bytes += file.bytes();
    result.checkLimit(Source.NO_LINE, keys, ConfigFormat.MAX_KEYS, "keys");
    result.checkLimit(Source.NO_LINE, Math.max(fileBytes, bytes), ConfigFormat.MAX_BYTES, "bytes");
  }

  /** Adds the merged keys to the result. */
  void finish() {
    result.checkExpansions();
    if (merged != null) {
      merged.addTo(result);
    }
  }

  private static Tree over(Tree earlier, Tree.Member later, String path, Source file) {
    boolean isMap = later.value().kind() == Tree.Kind.MAP;
    if (isMap != (earlier.kind() == Tree.Kind.MAP)) {
      throw file.mistake(
          later.line(),
          (path.isEmpty() ? "the document" : "'" + path + "'")
              + (isMap ? " is a map here, but not" : " is no map here, but is one")
              + " in an earlier file: remove one of them, or write {} for an empty map");
    }
    if (!isMap) {
      return later.value();
    }
    Map<String, Tree.Member> members = new LinkedHashMap<>();
    earlier.members().forEach(member -> members.put(member.name(), member));
    for (Tree.Member member : later.value().members()) {
      Tree.Member old = members.get(member.name());
      String below = path.isEmpty() ? member.name() : path + "/" + member.name();
      Tree value = old == null ? member.value() : over(old.value(), member, below, file);
      members.put(member.name(), new Tree.Member(member.line(), member.name(), value));
    }
    return Tree.map(List.copyOf(members.values()), file);
  }

  /** To Spring Boot, db.max-size overrides db/maxSize. Here both keys would be written. */
  private void checkSpelling(Source file) {
    List<String> own = file.keys().map(Merge::name).toList();
    for (String name : own) {
      // To Spring Boot, l[0] replaces a whole list. To Helm, it is one name.
      boolean overrides = names.contains(name) && !name.endsWith("[0]");
      String other = overrides ? null : namesByProperty.get(property(name));
      if (other != null) {
        throw file.mistake(
            ("'" + name + "' would not override '" + other.replace("[0]", ""))
                + "' of an earlier file: spell and nest them alike, and write a list as a list");
      }
    }
    names.addAll(own);
    own.forEach(name -> namesByProperty.put(property(name), name));
  }

  /** A list has the name of the scalar that could replace it, unless it is written as keys. */
  private static String name(String key) {
    String name = IN_ELEMENT.matcher(key).replaceFirst("");
    return name.endsWith("/0") ? name.substring(0, name.length() - "/0".length()) : name;
  }

  private static String property(String name) {
    return PropertyOverrides.relaxed(FIRST_INDEX.matcher(name).replaceFirst(""));
  }
}
