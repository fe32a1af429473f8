package raftkv.cli.load;

import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects lines that look like another format, and describes them in one sentence. They are loaded
 * nevertheless.
 */
public final class FormatWarnings {
  /** Later keys are compared with these, but not remembered. They take about 6 MB. */
  static final int MAX_REMEMBERED_KEYS = 100_000;

  private final Set<Long> keyHashes = new HashSet<>();

  /** The first line of each format. */
  private final Map<OtherFormat, Long> first = new EnumMap<>(OtherFormat.class);

  private final Map<OtherFormat, Long> count = new EnumMap<>(OtherFormat.class);

  /** An empty input usually means that the command that produced it has failed. */
  public static String noEntries(String fileName) {
    return "warning: " + fileName + " has no entries";
  }

  /** Judges the line from which the entry was just read. */
  public void add(LoadFile.Lines lines, LoadEntry entry) {
    add(lines.number(), lines.otherFormat());
    long hash = entry.key().chars().asLongStream().reduce(1, (sum, next) -> sum * 1_000_003 + next);
    if (keyHashes.contains(hash)) {
      add(lines.number(), OtherFormat.REPEATED_KEY);
    } else if (keyHashes.size() < MAX_REMEMBERED_KEYS) {
      keyHashes.add(hash);
    }
  }

  private void add(long line, @Nullable OtherFormat format) {
    if (format != null) {
      first.putIfAbsent(format, line);
      count.merge(format, 1L, Long::sum);
    }
  }

  /** Returns the sentence, or an empty string if there are no such lines. */
  @Override
  public String toString() {
    StringBuilder sentence = new StringBuilder();
    first.forEach(
        (format, line) -> {
          long others = count.getOrDefault(format, 1L) - 1;
          sentence
              .append(sentence.isEmpty() ? "line " : "; line ")
              .append(line)
              .append(others == 0 ? "" : " and " + others + " more")
              .append(others == 0 ? " looks like " : " look like ")
              .append(format.title())
              .append(first.size() > 2 ? "" : " (" + format.help() + ")");
        });
    return sentence.isEmpty() ? "" : sentence + ": loaded anyway";
  }
}
