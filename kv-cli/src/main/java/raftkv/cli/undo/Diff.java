package raftkv.cli.undo;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.client.Keys;
import raftkv.client.KvValue;

/** Compares two values line by line. */
public final class Diff {
  /** Larger values are only described, which bounds the memory for their lines. */
  public static final int MAX_BYTES = 256 << 10;

  /** The size of the table of common subsequences. Beyond it, all lines count as replaced. */
  private static final int MAX_CELLS = 1 << 20;

  private static final int CONTEXT_LINES = 3;

  private Diff() {}

  /**
   * Returns lines that start with "-" (removed), "+" (added) or a space (context), and "@@" where
   * unchanged lines are left out. Null stands for a key that does not exist.
   */
  public static List<String> of(@Nullable KvValue before, @Nullable KvValue after) {
    if (before != null && before.equals(after)) {
      return List.of();
    }
    List<String> old = lines(before);
    List<String> now = lines(after);
    if (old != null && now != null) {
      return withoutDistantContext(compare(old, now));
    }
    List<String> sizes = new ArrayList<>();
    if (before != null) {
      sizes.add("-(" + before.toBytes().length + " bytes, not shown)");
    }
    if (after != null) {
      sizes.add("+(" + after.toBytes().length + " bytes, not shown)");
    }
    return sizes;
  }

  /** Returns null for a binary or large value. */
  private static @Nullable List<String> lines(@Nullable KvValue value) {
    if (value == null) {
      return List.of();
    }
    byte[] bytes = value.toBytes();
    if (bytes.length > MAX_BYTES) {
      return null;
    }
    String text = Keys.of(bytes);
    return Keys.isBinary(text) || text.indexOf('\0') >= 0 ? null : List.of(text.split("\n", -1));
  }

  private static List<String> compare(List<String> old, List<String> now) {
    int shorter = Math.min(old.size(), now.size());
    int head = 0;
    while (head < shorter && old.get(head).equals(now.get(head))) {
      head++;
    }
    int tail = 0;
    while (head + tail < shorter
        && old.get(old.size() - 1 - tail).equals(now.get(now.size() - 1 - tail))) {
      tail++;
    }
    List<String> diff = new ArrayList<>();
    old.subList(0, head).forEach(line -> diff.add(" " + line));
    align(old.subList(head, old.size() - tail), now.subList(head, now.size() - tail), diff);
    old.subList(old.size() - tail, old.size()).forEach(line -> diff.add(" " + line));
    return diff;
  }

  /** Keeps a longest common subsequence. */
  private static void align(List<String> old, List<String> now, List<String> diff) {
    int i = 0;
    int k = 0;
    if ((old.size() + 1L) * (now.size() + 1) <= MAX_CELLS) {
      int[][] common = commonLengths(old, now);
      while (i < old.size() && k < now.size()) {
        if (old.get(i).equals(now.get(k))) {
          diff.add(" " + old.get(i++));
          k++;
        } else {
          diff.add(common[i + 1][k] >= common[i][k + 1] ? "-" + old.get(i++) : "+" + now.get(k++));
        }
      }
    }
    old.subList(i, old.size()).forEach(line -> diff.add("-" + line));
    now.subList(k, now.size()).forEach(line -> diff.add("+" + line));
  }

  private static int[][] commonLengths(List<String> old, List<String> now) {
    int[][] common = new int[old.size() + 1][now.size() + 1];
    for (int i = old.size() - 1; i >= 0; i--) {
      for (int k = now.size() - 1; k >= 0; k--) {
        common[i][k] =
            old.get(i).equals(now.get(k))
                ? common[i + 1][k + 1] + 1
                : Math.max(common[i + 1][k], common[i][k + 1]);
      }
    }
    return common;
  }

  private static List<String> withoutDistantContext(List<String> diff) {
    BitSet shown = new BitSet();
    for (int i = 0; i < diff.size(); i++) {
      if (!diff.get(i).startsWith(" ")) {
        shown.set(Math.max(0, i - CONTEXT_LINES), i + CONTEXT_LINES + 1);
      }
    }
    List<String> result = new ArrayList<>();
    for (int i = 0; i < diff.size(); i++) {
      if (shown.get(i)) {
        result.add(diff.get(i));
      } else if (i == 0 || shown.get(i - 1)) {
        result.add("@@");
      }
    }
    return result;
  }
}
