package raftkv.storage;

import java.util.ArrayList;
import java.util.List;

/**
 * One line of a dump: one part that was found in a file.
 *
 * @param kind the type of the part
 * @param file the file's name, without its directory
 * @param offset where the part begins
 * @param fields the part's values, in the order to be shown
 */
public record DumpLine(String kind, String file, long offset, List<Field> fields) {
  /** The kind of a line about damage. */
  public static final String DAMAGE = "damage";

  /** The kind of a line about a part of a newer format. */
  public static final String NEWER = "newer";

  /**
   * One field.
   *
   * @param value a string, a number or a boolean
   */
  public record Field(String name, Object value) {}

  /** Copies the fields. */
  public DumpLine {
    fields = List.copyOf(fields);
  }

  /** A line without fields. */
  public static DumpLine of(String kind, String file, long offset) {
    return new DumpLine(kind, file, offset, List.of());
  }

  /** A line about damage. */
  public static DumpLine damage(String file, long offset, String what) {
    return of(DAMAGE, file, offset).with("what", what);
  }

  /** This line with one more field. */
  public DumpLine with(String name, Object value) {
    List<Field> more = new ArrayList<>(fields);
    more.add(new Field(name, value));
    return new DumpLine(kind, file, offset, more);
  }
}
