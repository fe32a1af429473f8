package raftkv.cli.common;

import java.util.Map;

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
