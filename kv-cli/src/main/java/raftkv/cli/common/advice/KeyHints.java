package raftkv.cli.common.advice;

import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.CommandText;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.client.ReadMode;

/**
 * Hints for people who take keys for files: a key names no folder, and a prefix has no wildcards. A
 * key may well end in a slash or contain an asterisk, so they apply only if no key matches.
 */
public final class KeyHints {
  private KeyHints() {}

  /**
   * Gives a hint after a key was not found.
   *
   * @param forPrefix the command that does the same for a prefix, such as {@code del --prefix}
   */
  public static void aboutKey(RootCommand root, String key, String forPrefix) {
    if (key.endsWith("/") || key.contains("*")) {
      String prefix = beforeWildcard(root, key);
      // A pattern such as a*z selects fewer keys than its prefix, which must not be deleted.
      boolean isWhole = key.indexOf('*') < 0 || key.indexOf('*') == key.length() - 1;
      String command =
          CommandText.kvCli(root)
              + (root.escapesKeys() ? " --escape-keys " : " ")
              + (isWhole ? forPrefix : "list");
      root.note("a key is not a folder or a pattern; for a prefix, use: " + command + " " + prefix);
    }
  }

  /** Gives a hint if a prefix has matched nothing so far. */
  public static void aboutPrefix(RootCommand root, String prefix) {
    if (prefix.contains("*")) {
      root.note(noWildcard(root, prefix));
    }
  }

  /**
   * Refuses a prefix that was meant as a pattern, for a command that would succeed with an empty
   * result. An asterisk before the end gets only a hint, because {@code certs/*.example.com/} is a
   * prefix that may well be empty. With --escape-keys, the user has said that each byte is meant.
   */
  public static void refusePattern(RootCommand root, String prefix, ReadMode mode) {
    if (prefix.contains("*")
        && !root.escapesKeys()
        && root.client().count(prefix, mode).count() == 0) {
      if (prefix.endsWith("*")) {
        throw new UsageError(noWildcard(root, prefix) + ". For a literal *, add --escape-keys");
      }
      aboutPrefix(root, prefix);
    }
  }

  private static String noWildcard(RootCommand root, String prefix) {
    return "* is not a wildcard; the prefix "
        + beforeWildcard(root, prefix)
        + " selects all keys that start with it";
  }

  private static String beforeWildcard(RootCommand root, String text) {
    String prefix = text.split("\\*", 2)[0];
    return CommandText.word(root.escapesKeys() ? Escapes.ofKey(prefix) : prefix);
  }
}
