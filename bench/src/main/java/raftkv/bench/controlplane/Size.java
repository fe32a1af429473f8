package raftkv.bench.controlplane;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How much data a cluster is loaded with.
 *
 * @param name as given on the command line
 */
record Size(String name, int keys) {
  /** Bounds the client's memory, at 12 bytes per key. */
  static final int MAX_KEYS = 50_000_000;

  private static final Pattern FORMAT = Pattern.compile("(\\d{1,9})(m|g|keys)");
  private static final String FULL = "full";

  static Size parse(String text, int valueBytes) {
    if (text.equals(FULL)) {
      return new Size(text, MAX_KEYS);
    }
    Matcher parts = FORMAT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "invalid size '" + text + "': use 100m, 2g, 5000keys or full");
    }
    long number = Long.parseLong(parts.group(1));
    long keys =
        switch (parts.group(2)) {
          case "m" -> number * 1_000_000 / valueBytes;
          case "g" -> number * 1_000_000_000 / valueBytes;
          default -> number;
        };
    if (keys < 1 || keys > MAX_KEYS) {
      throw new IllegalArgumentException("size '" + text + "' is not 1 to " + MAX_KEYS + " keys");
    }
    return new Size(text, (int) keys);
  }

  /** Whether the load continues until the store is full. */
  boolean isFull() {
    return name.equals(FULL);
  }
}
