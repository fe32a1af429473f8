package raftkv.cli;

import java.util.Collection;
import java.util.Locale;
import java.util.Map;

/** Suggests a known word for an unknown one. */
final class Suggestion {
  /** The names of the commands in other tools. */
  private static final Map<String, String> ELSEWHERE =
      Map.ofEntries(
          Map.entry("delete", "del"),
          Map.entry("remove", "del"),
          Map.entry("rm", "del"),
          Map.entry("unset", "del"),
          Map.entry("set", "put"),
          Map.entry("read", "get"),
          Map.entry("begin", "txn"),
          Map.entry("multi", "txn"),
          Map.entry("transaction", "txn"),
          Map.entry("tx", "txn"),
          Map.entry("ls", "list"),
          Map.entry("keys", "list"),
          Map.entry("scan", "list"),
          Map.entry("import", "load"),
          Map.entry("compaction", "compact"),
          Map.entry("dump", "export"),
          Map.entry("endpoint", "status"),
          Map.entry("health", "status"),
          Map.entry("leader", "status"),
          Map.entry("move-leader", "transfer"));

  /** Longer words get no suggestion. */
  private static final int MAX_CHARACTERS = 30;

  private Suggestion() {}

  /** Returns the suggestion as the end of a sentence, or an empty string. */
  static String asking(String meant) {
    return meant.isEmpty() ? "" : ", did you mean '" + meant + "'?";
  }

  /** Returns the known word that was probably meant, or an empty string. */
  static String meantBy(String word, Collection<String> known) {
    String lower = word.toLowerCase(Locale.ROOT);
    String elsewhere = ELSEWHERE.getOrDefault(lower, "");
    return known.contains(elsewhere) ? elsewhere : nearest(lower, known);
  }

  /** Returns the known word with the fewest typing errors. Short words may have fewer errors. */
  private static String nearest(String word, Collection<String> known) {
    if (word.length() > MAX_CHARACTERS) {
      return "";
    }
    String nearest = "";
    int fewest = Math.min(word.length() - 1, 3);
    for (String candidate : known) {
      int typos = typos(word, candidate);
      if (typos < fewest) {
        nearest = candidate;
        fewest = typos;
      }
    }
    return nearest;
  }

  /** The number of letters that were omitted, added, changed, or swapped with the next one. */
  private static int typos(String typed, String meant) {
    int[][] cost = new int[typed.length() + 1][meant.length() + 1];
    for (int i = 0; i <= typed.length(); i++) {
      for (int j = 0; j <= meant.length(); j++) {
        if (i == 0 || j == 0) {
          cost[i][j] = i + j;
          continue;
        }
        int changed = typed.charAt(i - 1) == meant.charAt(j - 1) ? 0 : 1;
        int least = Math.min(cost[i - 1][j], cost[i][j - 1]) + 1;
        cost[i][j] = Math.min(least, cost[i - 1][j - 1] + changed);
        boolean swapped =
            i > 1
                && j > 1
                && typed.charAt(i - 1) == meant.charAt(j - 2)
                && typed.charAt(i - 2) == meant.charAt(j - 1);
        if (swapped) {
          cost[i][j] = Math.min(cost[i][j], cost[i - 2][j - 2] + 1);
        }
      }
    }
    return cost[typed.length()][meant.length()];
  }
}
