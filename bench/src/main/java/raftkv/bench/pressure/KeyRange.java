package raftkv.bench.pressure;

import java.util.List;
import java.util.stream.IntStream;

/** The keys from {@code from}, inclusive, to {@code to}, exclusive. */
public record KeyRange(String from, String to) {
  private static final int FIRST_SUFFIX = 10_000_000;

  /** The keys that start with a non-empty ASCII prefix. */
  public static KeyRange prefix(String prefix) {
    int last = prefix.length() - 1;
    return new KeyRange(prefix, prefix.substring(0, last) + (char) (prefix.charAt(last) + 1));
  }

  /** A numbered key of a prefix range. Keys sort by their numbers. */
  public String key(int number) {
    return from + (FIRST_SUFFIX + number);
  }

  /** Ranges of which each contains the next. All contain {@code key(count)}. */
  public List<KeyRange> nested(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> new KeyRange(key(i), key(2 * count - i)))
        .toList();
  }
}
