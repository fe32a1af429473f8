package raftkv.cli.load;

import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Collects the lines that may not mean what they say, and gives one warning for each reason. */
public final class FormatWarnings {
  /** Later keys are compared with these, but not remembered. They take about 6 MB. */
  static final int MAX_REMEMBERED_KEYS = 100_000;

  private final Set<Long> keyHashes = new HashSet<>();
  private final Map<OtherFormat, Finding> findings = new EnumMap<>(OtherFormat.class);

  /** The first line with a reason, and how many others have it too. */
  private static final class Finding {
    final long line;
    final String description;
    long others;

    Finding(long line, String description) {
      this.line = line;
      this.description = description;
    }

    @Override
    public String toString() {
      String verb = others == 0 ? " looks like " : " and " + others + " more look like ";
      return "warning: line " + line + verb + description;
    }
  }

  /** An empty input usually means that the command that produced it has failed. */
  public static String noEntries(String fileName) {
    return "warning: " + fileName + " has no entries";
  }

  /** Judges the line from which the entry was just read. */
  public void add(LoadFile.Lines lines, LoadEntry entry) {
    OtherFormat format = lines.otherFormat();
    if (lines.isLeased()) {
      // The line has only a key, which the next line may repeat.
      if (format == OtherFormat.INVISIBLE) {
        add(lines, format);
      }
      return;
    }
    if (format != null) {
      add(lines, format);
    }
    long hash = entry.key().chars().asLongStream().reduce(1, (sum, next) -> sum * 1_000_003 + next);
    if (keyHashes.contains(hash)) {
      add(lines, OtherFormat.REPEATED_KEY);
    } else if (keyHashes.size() < MAX_REMEMBERED_KEYS) {
      keyHashes.add(hash);
    }
  }

  private void add(LoadFile.Lines lines, OtherFormat format) {
    Finding earlier = findings.get(format);
    if (earlier == null) {
      findings.put(format, new Finding(lines.number(), lines.describe(format)));
    } else {
      earlier.others++;
    }
  }

  /** Returns the warnings, or an empty list if every line is clear. */
  public List<String> messages() {
    return findings.values().stream().map(Finding::toString).toList();
  }
}
