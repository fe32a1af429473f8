package raftkv.cli.common.options;

import java.util.Map;
import raftkv.cli.common.output.Escapes;
import raftkv.client.KeyRange;

/** Writes suggested commands, so that a user can paste them into a POSIX shell. */
public final class CommandText {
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
   * Returns the command that reverts a key or a prefix.
   *
   * @param target the options that name the state, such as {@code --to 7}
   */
  public static String revert(RootCommand root, KeyRange keys, String target) {
    String text = keyOrPrefix(keys);
    boolean escapes = root.escapesKeys() || !Escapes.visible(text).equals(text);
    String key = escapes ? Escapes.ofKey(text) : text;
    String start = kvCli(root) + (escapes ? " --escape-keys" : "") + " revert ";
    if (keys instanceof KeyRange.Prefix) {
      return start + option("--prefix", key) + " " + target;
    }
    return start + (key.startsWith("-") ? target + " -- " + word(key) : word(key) + " " + target);
  }

  /** Returns the key or the prefix of a range that has no bounds. */
  public static String keyOrPrefix(KeyRange keys) {
    return switch (keys) {
      case KeyRange.Key(String key) -> key;
      case KeyRange.Prefix(String prefix) -> prefix;
      case KeyRange.Between _ -> throw new IllegalArgumentException("has bounds: " + keys);
    };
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
