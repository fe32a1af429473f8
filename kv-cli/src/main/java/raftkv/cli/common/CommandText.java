package raftkv.cli.common;

import java.util.Map;
import raftkv.client.KeyRange;

/** Writes suggested commands, so that a user can paste them into a POSIX shell. */
public final class CommandText {
  /** Follows a command that {@link #revert} has made a dry run. */
  public static final String DRY_RUN_ADVICE =
      "  That only lists the changes, which include others' writes. To apply them, omit --dry-run.";

  private CommandText() {}

  /**
   * Returns "kv-cli" and the options that selected this call's cluster and user. Without them, a
   * pasted command could change another cluster.
   */
  public static String kvCli(RootCommand root) {
    StringBuilder text = new StringBuilder("kv-cli");
    for (Map.Entry<String, String> given : root.connectionOptions().entrySet()) {
      text.append(' ').append(option(given.getKey(), given.getValue()));
    }
    return text.toString();
  }

  /**
   * Returns the command that reverts a key or a prefix. For the whole store it is a dry run,
   * because a script is not asked before it deletes the new keys of every other client.
   *
   * @param target the options that name the state, such as {@code --to 7}
   */
  public static String revert(RootCommand root, KeyRange keys, String target) {
    String text = keyOrPrefix(keys);
    boolean escapes = root.escapesKeys() || !Escapes.visible(text).equals(text);
    String key = escapes ? Escapes.ofKey(text) : text;
    String start = kvCli(root) + (escapes ? " --escape-keys" : "") + " revert ";
    if (keys instanceof KeyRange.Prefix) {
      return start
          + option("--prefix", key)
          + " "
          + target
          + (isWholeStore(keys) ? " --dry-run" : "");
    }
    return start + (key.startsWith("-") ? target + " -- " + word(key) : word(key) + " " + target);
  }

  /** Many users of etcd start every key with a slash. */
  public static boolean isWholeStore(KeyRange keys) {
    return keys.equals(KeyRange.all()) || keys.equals(KeyRange.prefix("/"));
  }

  /** Returns the key or the prefix of a range that has no bounds. */
  public static String keyOrPrefix(KeyRange keys) {
    return keys instanceof KeyRange.Key one ? one.key() : ((KeyRange.Prefix) keys).prefix();
  }

  /** Returns an option with its value, which may itself look like an option. */
  public static String option(String name, String value) {
    return name + (value.startsWith("-") ? "=" : " ") + word(value);
  }

  /** Returns the text as one word on one line, in which the shell expands nothing. */
  public static String word(String text) {
    if (text.matches("[\\w/.:,@%+-]+")) {
      return text;
    }
    if (Escapes.visible(text).equals(text)) {
      return "'" + text.replace("'", "'\\''") + "'";
    }
    return "$'" + Escapes.visible(text.replace("\\", "\\\\")).replace("'", "\\x27") + "'";
  }
}
