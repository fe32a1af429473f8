package raftkv.cli.ui;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import raftkv.html.Html;
import raftkv.html.Tone;

/** Shows a new key with its characters named. Escapes would look just like what was typed. */
final class KeyPreview {
  /** Of a key with escapes. The group is the escape of something invisible. */
  private static final Pattern KEY_PART =
      Pattern.compile("(\\\\[tnrs]|(?:\\\\x..)++)|\\\\\\\\|[^\\\\]+");

  private static final Map<String, String> CHARACTER_NAMES =
      Map.of(
          "\\t", "tab", "\\n", "line feed", "\\r", "carriage return", "\\s", "space", "\\\\", "\\");

  private KeyPreview() {}

  static void add(Page page, String key) {
    if (key.chars().anyMatch(Character::isISOControl)) {
      page.notice(
          Tone.WARNING,
          "The key contains control characters",
          "A backslash starts an escape, such as \\t for a tab. Write \\\\ for a backslash.");
    }
    Html html = page.html.open("section", "card").add("h2", "", "Key").open("p", "name");
    Matcher part = KEY_PART.matcher(Page.shown(key));
    while (part.find()) {
      String name = CHARACTER_NAMES.getOrDefault(part.group(), part.group());
      if (part.group(1) == null) {
        html.text(name);
      } else {
        html.open("mark", "badge warning").text(name).endInline();
      }
    }
    html.end().end();
  }
}
