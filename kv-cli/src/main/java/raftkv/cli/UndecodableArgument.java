package raftkv.cli;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Finds an argument that Java could not decode. Java replaces undecodable bytes by the same
 * character, so different keys or paths would become equal.
 */
final class UndecodableArgument {
  private static final char REPLACEMENT = '\uFFFD';

  /** On Windows, the launcher copies the arguments to this variable, which Java reads intact. */
  static final String AS_TYPED = "KV_ARGUMENTS";

  private UndecodableArgument() {}

  /**
   * The same check for Windows, where Java gets its arguments in the system's code page. Any other
   * character arrives as '?', or as a similar letter.
   *
   * @param asTyped the value of {@link #AS_TYPED}. Without it, no '?' can be trusted
   */
  static @Nullable String onWindows(
      Charset codePage, @Nullable String asTyped, String... arguments) {
    if (codePage.equals(StandardCharsets.UTF_8)) {
      return null;
    }
    String cause = "a character that is not in the system's code page, " + codePage;
    String advice = "send the command to 'kv-cli shell' as UTF-8";
    if (asTyped != null) {
      boolean isIntact = codePage.newEncoder().canEncode(asTyped);
      return isIntact ? null : "an argument has " + cause + ": " + advice;
    }
    return String.join(" ", arguments).contains("?")
        ? "a '?' in an argument may stand for " + cause + ": use kv-cli.cmd, or " + advice
        : null;
  }

  /** Returns an error sentence for the first such argument, or null if there is none. */
  static @Nullable String in(String... arguments) {
    for (String word : arguments) {
      // An argument that cannot be encoded contains half of a surrogate pair.
      if (word.indexOf(REPLACEMENT) >= 0 || !StandardCharsets.UTF_8.newEncoder().canEncode(word)) {
        return "'"
            + word
            + "' is not valid UTF-8, or no UTF-8 locale is installed (see 'locale -a')";
      }
    }
    return null;
  }
}
