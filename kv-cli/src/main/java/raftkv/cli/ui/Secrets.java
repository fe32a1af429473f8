package raftkv.cli.ui;

import java.util.regex.Pattern;
import raftkv.html.Html;

/** Masks the values of keys that are named like secrets, against onlookers and shared screens. */
final class Secrets {
  private static final Pattern NAME =
      Pattern.compile(
          "password|passwd|passphrase|pwd|secret|token|credential"
              + "|(api|access|private|signing|encryption)[-_.]?key"
              + "|\\.key$"
              // As a word of its own, also in camel case.
              + "|(?<![a-z])pass(?![a-z])|(?-i:((?<![A-Za-z])p|P)ass(?![a-z]))",
          Pattern.CASE_INSENSITIVE);

  private Secrets() {}

  /** Adds something that shows a key's value, or a part of it. Every page must do so with this. */
  static void mask(Html html, String key, Runnable content) {
    mask(html, key, false, content);
  }

  /** The same, for a value that the user may have revealed on the page before. */
  static void mask(Html html, String key, boolean isRevealed, Runnable content) {
    if (!NAME.matcher(key).find()) {
      content.run();
      return;
    }
    html.open(
        "details", "secret", "data-name", Page.brief(key), isRevealed ? "open" : "data-masked", "");
    html.open("summary", "").add("span", "show", "•••• Show").add("span", "hide", "Hide").end();
    content.run();
    html.end();
  }
}
