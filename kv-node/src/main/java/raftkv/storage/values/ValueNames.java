package raftkv.storage.values;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import raftkv.values.ValueLocation;

/** Maps the file ids of {@link ValueLocation} to file names. */
public final class ValueNames {
  public static final String SEGMENT_PREFIX = "segment-";
  public static final String PREFIX = "values-";
  private static final Pattern NAME = Pattern.compile(PREFIX + "([0-9]{10})\\.dat");

  private ValueNames() {}

  public static String of(long file) {
    return String.format(Locale.ROOT, "%s%010d.dat", PREFIX, file);
  }

  /** The name of a file with an even id while it is part of the log. */
  static String inLog(long file) {
    return String.format(Locale.ROOT, "%s%010d.wal", SEGMENT_PREFIX, file / 2);
  }

  /** Returns the id in the name of a value file, or 0 for any other name. */
  public static long idOf(String name) {
    Matcher matcher = NAME.matcher(name);
    return matcher.matches() ? Long.parseLong(matcher.group(1)) : 0;
  }
}
