package raftkv.cli.sync;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.InvisibleCharacters;
import raftkv.client.KvValue;

/**
 * Reads a .env file as Docker Compose does, except that the result never depends on the
 * environment: {@code ${NAME}} must be set in an earlier line or file, and other expansions are
 * refused. So is {@code $$}, which is one $ to Compose, but two to the dotenv of Node and Python.
 *
 * <pre>
 * value    ends at                    escapes                     ${NAME}
 * bare     " #", or the line's end    none                        yes
 * '...'    the quote, in any line     \'                          no
 * "..."    the quote, in any line     \" \\ \$ \n \0101 and such  yes
 * </pre>
 */
final class EnvReader {
  private static final String BLANKS = "[\\s\\x85\\xa0]*+";
  private static final Pattern NOTHING = Pattern.compile("(?U)\\s*+(#[^\\r]*+\\r*+)?");
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "(?U:\\s*+)(?:export\\s++)?+([\\p{L}\\p{N}_.\\[\\]-]++)" + BLANKS + "[=:]" + BLANKS);
  private static final Pattern TRAILING_BLANKS = Pattern.compile("(?U)(?<!\\s)\\s++\\z");
  private static final String DOLLAR =
      "\\$(?:(?<twice>\\\\?\\$)|\\{(?<name>[A-Za-z_]\\w*+)}|[{A-Za-z_])";
  private static final Pattern IN_BARE = Pattern.compile(DOLLAR);
  private static final Pattern IN_QUOTES =
      Pattern.compile(DOLLAR + "|\\\\(?:[abfnrtv\"\\\\$]|0\\d{0,3})");

  private final SourceText text;
  private final InputStream in;
  private final Source source;

  /** The variables that the current assignment has expanded, and their values. */
  private final Map<String, KvValue> variables = new HashMap<>();

  private long linesRead;

  /** Where the current assignment starts. */
  private long line;

  EnvReader(SourceText text, Source source) {
    this.text = text;
    this.in = text.stream();
    this.source = source;
  }

  void read() throws IOException {
    text.checkLineLengths(Input.MAX_BYTES, source);
    for (String next = nextLine(); next != null; next = nextLine()) {
      line = linesRead;
      if (NOTHING.matcher(next).matches()) {
        continue;
      }
      Matcher assignment = ASSIGNMENT.matcher(next);
      if (!assignment.lookingAt()) {
        checkLineEnds(next);
        throw source.mistake(
            line,
            "write NAME=VALUE, with only letters, digits and _ . - in the name, or start a comment with #");
      }
      String rest = next.substring(assignment.end());
      String value = rest.startsWith("'") || rest.startsWith("\"") ? quoted(rest) : bare(rest);
      source.set(line, assignment.group(1), KvValue.of(value), variables);
      variables.clear();
    }
  }

  /** Keeps a carriage return, which is data inside quotes. */
  private @Nullable String nextLine() throws IOException {
    byte[] bytes = Input.line(in, Input.MAX_BYTES, "a line");
    linesRead++;
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }

  private void checkLineEnds(String unquoted) {
    if (unquoted.stripTrailing().indexOf('\r') >= 0) {
      throw source.mistake(line, "a line ends in a bare CR: save the file with LF or CRLF");
    }
  }

  private String bare(String rest) {
    checkLineEnds(rest);
    int comment = rest.indexOf(" #");
    String value =
        TRAILING_BLANKS.matcher(comment < 0 ? rest : rest.substring(0, comment)).replaceFirst("");
    if (value.startsWith("# ") || value.contains("\t#")) {
      throw source.mistake(
          line,
          "the # may start a comment or be data: put a comment on a line of its own, or the value in single quotes");
    }
    String invisible = InvisibleCharacters.inValue(value);
    if (invisible != null) {
      throw source.mistake(
          line, "it has an invisible character, " + invisible + ": remove it, or quote the value");
    }
    return expanded(value, IN_BARE);
  }

  private String quoted(String first) throws IOException {
    char quote = first.charAt(0);
    StringBuilder value = new StringBuilder();
    for (String part = first.substring(1); part != null; part = nextLine()) {
      int end = appendUpTo(quote, part, value);
      checkLength(value);
      if (end < part.length()) {
        checkLineEnds(part.substring(end));
        if (!NOTHING.matcher(part.substring(end + 1)).matches()) {
          throw source.mistake(
              line,
              "text follows the closing "
                  + quote
                  + " in line "
                  + linesRead
                  + ": quote the whole value, and write \\"
                  + quote
                  + " inside it");
        }
        return quote == '"' ? expanded(value, IN_QUOTES) : value.toString();
      }
      value.append('\n');
    }
    throw source.mistake(line, "the quote is never closed: add " + quote + " after the value");
  }

  /** Returns the position of the closing quote, or the length if the value goes on. */
  private static int appendUpTo(char quote, String part, StringBuilder value) {
    int at = 0;
    for (; at < part.length() && part.charAt(at) != quote; at++) {
      if (part.charAt(at) == '\\' && at + 1 < part.length()) {
        at++;
        value.append(part.charAt(at) == quote ? "" : "\\");
      }
      value.append(part.charAt(at));
    }
    return at;
  }

  private String meaning(String escape) {
    int simple = "abfnrtv\"\\$".indexOf(escape);
    if (simple >= 0) {
      return "\007\b\f\n\r\t\013\"\\$".substring(simple, simple + 1);
    }
    if (!escape.matches("0[0-3][0-7]{2}")) {
      throw source.mistake(line, "\\0 requires three octal digits; write a backslash as \\\\");
    }
    return Character.toString(Integer.parseInt(escape, 8));
  }

  private String expanded(CharSequence value, Pattern syntax) {
    StringBuilder result = new StringBuilder();
    Matcher found = syntax.matcher(value);
    while (found.find()) {
      String written = found.group();
      found.appendReplacement(result, "");
      result.append(written.startsWith("$") ? variable(found) : meaning(written.substring(1)));
      checkLength(result);
    }
    return found.appendTail(result).toString();
  }

  /** The message quotes nothing, because this may be a part of a password. */
  private String variable(Matcher dollar) {
    String name = dollar.group("name");
    KvValue value = name == null ? null : source.get(name);
    if (value == null) {
      String what =
          dollar.group("twice") != null
              ? "$$ is one $ to some programs, and two to others"
              : "only a ${NAME} from an earlier line or file is expanded, never the environment";
      throw source.mistake(line, what + ": to keep each $, put the value in single quotes");
    }
    variables.put(name, value);
    return value.toText();
  }

  private void checkLength(StringBuilder value) {
    source.checkLimit(line, value.length(), Input.MAX_BYTES, "characters in one value");
  }
}
