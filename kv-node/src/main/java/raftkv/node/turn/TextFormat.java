package raftkv.node.turn;

import java.util.List;
import java.util.Locale;
import raftkv.raft.NodeId;

/** Formats numbers and lists for log lines and messages, the same in every locale. */
public final class TextFormat {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private TextFormat() {}

  /** "2, 3". */
  public static String list(List<NodeId> nodes) {
    StringBuilder text = new StringBuilder();
    for (NodeId node : nodes) {
      text.append(text.isEmpty() ? "" : ", ").append(node);
    }
    return text.toString();
  }

  /** "212 ms". */
  public static String millis(long nanos) {
    return nanos / NANOS_PER_MILLI + " ms";
  }

  /** "0.21 s". */
  public static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.2f s", nanos / 1e9);
  }

  /** "12.3 MB", or "812 bytes". */
  public static String bytes(long count) {
    if (count < 100_000) {
      return count(count) + " bytes";
    }
    return count < 10_000_000_000L
        ? String.format(Locale.ROOT, "%,.1f MB", count / 1e6)
        : String.format(Locale.ROOT, "%,.1f GB", count / 1e9);
  }

  /** "1,204". */
  public static String count(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }
}
