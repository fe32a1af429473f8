package raftkv.cli;

import java.util.ArrayList;
import java.util.List;
import raftkv.cli.common.UsageError;

/**
 * A word of a line, as transactions and the shell read them.
 *
 * @param isQuoted whether it stood in quotes; then it is never a keyword
 * @param hasQuotes whether it did, or the value after its {@code --option=}
 */
record Word(String text, boolean isQuoted, boolean hasQuotes) {
  /** Editors substitute these for ASCII quotes. Taken literally, they would name another key. */
  private static final String TYPOGRAPHIC_QUOTES = "‘’‚“”„";

  /** A quote within single quotes, as in a POSIX shell and in the commands that kv-cli prints. */
  private static final String INNER_QUOTE = "'\\''";

  static Word bare(String text) {
    return new Word(text, false, false);
  }

  boolean is(String keyword) {
    return !isQuoted && text.equals(keyword);
  }

  /** Whether the word is this program's name, with or without a path. */
  boolean isProgram() {
    return !isQuoted && (text.equals("kv-cli") || text.endsWith("/kv-cli"));
  }

  /** Whether a command of the shell can begin with this word. */
  boolean beginsCommand() {
    return isProgram() || Commands.names().stream().anyMatch(this::is);
  }

  /**
   * Splits a line at whitespace. A quote is special at the start of a word and after {@code
   * --option=}; a '#' at the start of a word begins a comment.
   */
  static List<Word> all(String line) {
    List<Word> words = new ArrayList<>();
    int at = 0;
    while (at < line.length() && line.charAt(at) != '#') {
      at = Character.isWhitespace(line.charAt(at)) ? at + 1 : read(line, at, words);
    }
    return words;
  }

  /** Adds the word that starts at a position, and returns the position after it. */
  private static int read(String line, int from, List<Word> words) {
    int end = from;
    while (end < line.length() && !Character.isWhitespace(line.charAt(end))) {
      end++;
    }
    String bare = line.substring(from, end);
    int value = bare.startsWith("--") ? bare.indexOf('=') + 1 : 0;
    char first = value < bare.length() ? bare.charAt(value) : ' ';
    if (TYPOGRAPHIC_QUOTES.indexOf(first) >= 0) {
      throw new UsageError(bare + " has a typographic quote: use \" or ', or quote the whole word");
    }
    if (first != '"' && first != '\'') {
      words.add(bare(bare));
      return end;
    }
    StringBuilder text = new StringBuilder(bare.substring(0, value));
    int after = quoted(line, from + value, text);
    words.add(new Word(text.toString(), value == 0, true));
    return after;
  }

  /** Reads quoted text, and returns the position after it. Single quotes have no escapes. */
  private static int quoted(String line, int opening, StringBuilder text) {
    char quote = line.charAt(opening);
    for (int at = opening + 1; at < line.length(); at++) {
      char one = line.charAt(at);
      if (quote == '\'' && line.startsWith(INNER_QUOTE, at)) {
        at += INNER_QUOTE.length() - 1;
      } else if (one == quote) {
        if (at + 1 < line.length() && !Character.isWhitespace(line.charAt(at + 1))) {
          throw new UsageError(
              "a space must follow the closing quote; within double quotes, \\\" is a quote");
        }
        return at + 1;
      }
      text.append(one == '\\' && quote == '"' ? escaped(line, ++at) : one);
    }
    throw new UsageError("unterminated quote");
  }

  private static char escaped(String line, int at) {
    return switch (at < line.length() ? line.charAt(at) : 0) {
      case '"' -> '"';
      case '\\' -> '\\';
      case 'n' -> '\n';
      case 't' -> '\t';
      default -> throw new UsageError("invalid escape in quotes: use \\\" \\\\ \\n or \\t");
    };
  }
}
