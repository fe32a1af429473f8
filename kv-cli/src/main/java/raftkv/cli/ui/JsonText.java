package raftkv.cli.ui;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Indents JSON. Numbers, strings and the order of members stay exactly as they are written. */
final class JsonText {
  private static final int MAX_DEPTH = 64;
  private static final int MAX_CHARS = 1 << 20;
  private static final Pattern SCALAR =
      Pattern.compile("true|false|null|-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][-+]?[0-9]+)?");

  private final String in;
  private final StringBuilder out = new StringBuilder();
  private int at;

  private JsonText(String in) {
    this.in = in;
  }

  /** Returns null unless the text is an object or array within the limits. */
  static @Nullable String indent(String text) {
    JsonText json = new JsonText(text);
    boolean isValid = (json.peek() == '{' || json.peek() == '[') && json.value(0);
    return isValid && json.peek() < 0 && json.out.length() <= MAX_CHARS
        ? json.out.toString()
        : null;
  }

  /** Skips white space, and returns the next character or -1. */
  private int peek() {
    while (at < in.length() && " \t\r\n".indexOf(in.charAt(at)) >= 0) {
      at++;
    }
    return at < in.length() ? in.charAt(at) : -1;
  }

  private boolean copy(char expected) {
    if (peek() != expected) {
      return false;
    }
    out.append(in.charAt(at++));
    return true;
  }

  private boolean value(int depth) {
    if (depth > MAX_DEPTH || out.length() > MAX_CHARS) {
      return false;
    }
    if (copy('{')) {
      return members('}', depth);
    }
    if (copy('[')) {
      return members(']', depth);
    }
    if (peek() == '"') {
      return string();
    }
    Matcher scalar = SCALAR.matcher(in).region(at, in.length());
    if (!scalar.lookingAt()) {
      return false;
    }
    out.append(scalar.group());
    at = scalar.end();
    return true;
  }

  private boolean members(char end, int depth) {
    if (copy(end)) {
      return true;
    }
    do {
      out.append('\n').append("  ".repeat(depth + 1));
      if (end == '}') {
        if (!string() || !copy(':')) {
          return false;
        }
        out.append(' ');
      }
      if (!value(depth + 1)) {
        return false;
      }
    } while (copy(','));
    out.append('\n').append("  ".repeat(depth));
    return copy(end);
  }

  private boolean string() {
    if (!copy('"')) {
      return false;
    }
    int start = at;
    while (at < in.length() && in.charAt(at) != '"' && in.charAt(at) >= ' ') {
      at += in.charAt(at) == '\\' ? 2 : 1;
    }
    if (at >= in.length() || in.charAt(at) != '"') {
      return false;
    }
    out.append(in, start, ++at);
    return true;
  }
}
