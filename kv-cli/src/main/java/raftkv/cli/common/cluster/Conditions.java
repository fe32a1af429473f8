package raftkv.cli.common.cluster;

import java.util.Set;

/**
 * Interprets a node's condition. Every release reports it as text: a fixed name, optionally
 * followed by a colon and a detail.
 */
public final class Conditions {
  private static final Set<String> SERVING =
      Set.of(
          "",
          "store is full",
          "disk full",
          "too many open files",
          "out of memory",
          "values are damaged");

  private Conditions() {}

  /** Whether the node serves reads, although it may refuse new writes or damaged values. */
  public static boolean isServing(String condition) {
    return SERVING.contains(condition);
  }

  public static boolean isRecovering(String condition) {
    return condition.startsWith("recovering");
  }

  /** Whether the node is no longer listed as a member. */
  public static boolean isRemoved(String condition) {
    return condition.startsWith("removed") || condition.startsWith("suspended");
  }
}
