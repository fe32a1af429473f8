package raftkv.html;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;

/**
 * Writes a page. Text and attribute values are always escaped; names of elements and attributes
 * must be constants. Attributes are passed as pairs of name and value.
 */
public final class Html {
  /** The content security policy: allows the style sheet, and nothing else. */
  public static final String POLICY =
      "default-src 'none'; style-src '" + hash(Style.SHEET) + "'; frame-ancestors 'none'";

  private static final int CHUNK_CHARS = 32 << 10;

  /** The start of a large page, so that it is never copied as a whole. */
  private final List<String> chunks = new ArrayList<>();

  private final StringBuilder page = new StringBuilder(CHUNK_CHARS);
  private final ArrayDeque<String> open = new ArrayDeque<>();

  /**
   * Writes the head.
   *
   * @param refreshSeconds how often the browser reloads the page; 0 for never
   */
  public Html(String title, int refreshSeconds) {
    this(title, refreshSeconds, "", "");
  }

  /** Writes a head with more style rules and a script. Both must be constants. */
  public Html(String title, int refreshSeconds, String rules, String script) {
    page.append("<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n")
        .append("<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n");
    if (refreshSeconds > 0) {
      page.append("<meta http-equiv=\"refresh\" content=\"" + refreshSeconds + "\">\n");
    }
    add("title", "", title);
    if (!script.isEmpty()) {
      page.append("<script type=\"module\">").append(script).append("</script>");
    }
    page.append("<style>").append(Style.SHEET).append(rules).append("</style></head><body>\n");
  }

  /** The policy for a page with these rules and this script, which may call only its own server. */
  public static String policy(String rules, String script) {
    return ("default-src 'none'; style-src '" + hash(Style.SHEET + rules) + "'; ")
        + ("script-src '" + hash(script) + "'; connect-src 'self'; form-action 'self'; ")
        + "base-uri 'none'; frame-ancestors 'none'";
  }

  /**
   * Starts an element.
   *
   * @param style its CSS classes; may be empty
   */
  public Html open(String element, String style, String... attributes) {
    page.append('<').append(element);
    if (!style.isEmpty()) {
      attribute("class", style);
    }
    for (int i = 0; i < attributes.length; i += 2) {
      attribute(attributes[i], attributes[i + 1]);
    }
    page.append('>');
    open.push(element);
    return this;
  }

  private void attribute(String name, String value) {
    page.append(' ').append(name).append("=\"").append(escape(value)).append('"');
  }

  /** Ends the innermost open element. */
  public Html end() {
    page.append("</").append(open.pop()).append(">\n");
    return this;
  }

  /** Ends the innermost open element, without the white space that would follow it. */
  public Html endInline() {
    page.append("</").append(open.pop()).append('>');
    return this;
  }

  /** Adds an element that has no end tag, such as {@code input}. */
  public Html single(String element, String style, String... attributes) {
    open(element, style, attributes);
    open.pop();
    return this;
  }

  /**
   * Adds a {@code pre} or {@code textarea}. Only markup is escaped, so the caller must deal with
   * control characters: browsers replace NUL and CR.
   */
  public Html verbatim(String element, String style, String text, String... attributes) {
    // Browsers drop the first line break in these elements.
    open(element, style, attributes).page.append('\n');
    text.codePoints()
        .forEach(c -> {
          switch (c) {
            case '&' -> page.append("&amp;");
            case '<' -> page.append("&lt;");
            default -> page.appendCodePoint(c);
          }
          if (page.length() >= CHUNK_CHARS) {
            chunks.add(page.toString());
            page.setLength(0);
          }
        });
    return end();
  }

  /** Adds text to the open element. */
  public Html text(String text) {
    page.append(escape(text));
    return this;
  }

  /** Adds an element that contains only text. */
  public Html add(String element, String style, String text, String... attributes) {
    return open(element, style, attributes).text(text).end();
  }

  /** Adds a link to another site, or only its text unless the URL is HTTP or HTTPS. */
  public Html link(String url, String text) {
    boolean isWeb = url.startsWith("http://") || url.startsWith("https://");
    return isWeb ? add("a", "", text, "href", url, "rel", "noreferrer") : add("span", "", text);
  }

  /** Starts a section with a heading and a remark next to it. */
  public Html section(String title, String remark) {
    return open("section", "")
        .open("header", "")
        .add("h2", "", title)
        .add("p", "dim", remark)
        .end();
  }

  /** Adds a decorative icon, whose shape and color both depend on the tone. */
  public Html icon(Tone tone) {
    open("svg", "icon " + tone.style(), "viewBox", "0 0 16 16", "aria-hidden", "true");
    return add("path", "", "", "d", tone.outline).end();
  }

  /** Adds a decorative bar that is filled to a fraction between 0 and 1. */
  public Html bar(double fraction, Tone tone) {
    // Any usage at all shows as a sliver.
    double percent = fraction > 0 ? Math.clamp(100 * fraction, 1, 100) : 0;
    String width = String.format(Locale.ROOT, "%.1f%%", percent);
    open("svg", "bar " + tone.style(), "aria-hidden", "true");
    return add("rect", "", "", "width", width, "height", "100%").end();
  }

  private static String hash(String style) {
    try {
      byte[] sum =
          MessageDigest.getInstance("SHA-256").digest(style.getBytes(StandardCharsets.UTF_8));
      return "sha256-" + Base64.getEncoder().encodeToString(sum);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Escapes markup, and makes control and bidirectional formatting characters visible. */
  private static String escape(String raw) {
    StringBuilder safe = new StringBuilder();
    raw.codePoints()
        .forEach(c -> {
          switch (c) {
            case '&' -> safe.append("&amp;");
            case '<' -> safe.append("&lt;");
            case '>' -> safe.append("&gt;");
            case '"' -> safe.append("&quot;");
            case '\'' -> safe.append("&#39;");
            default -> {
              if (isInvisible(c)) {
                safe.append(String.format("\\u{%x}", c));
              } else {
                safe.appendCodePoint(c);
              }
            }
          }
        });
    return safe.toString();
  }

  /** Whether {@link #text} would replace the character with an escape. */
  public static boolean isInvisible(int c) {
    int type = Character.getType(c);
    return type == Character.CONTROL
        || type == Character.FORMAT
        || type == Character.SURROGATE
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR;
  }

  /** Returns the whole page, in parts. */
  public List<String> parts() {
    if (!open.isEmpty()) {
      throw new IllegalStateException("unclosed elements: " + open);
    }
    List<String> parts = new ArrayList<>(chunks);
    parts.add(page + "</body></html>\n");
    return parts;
  }

  @Override
  public String toString() {
    return String.join("", parts());
  }
}
