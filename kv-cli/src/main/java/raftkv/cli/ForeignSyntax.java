package raftkv.cli;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.InvisibleCharacters;

/**
 * Finds unquoted arguments that a system shell would not take as data, or that have an invisible
 * character, in the lines of the shell and of transactions. Here all of that is data, so the line
 * may not do what was meant, and is refused.
 */
final class ForeignSyntax {
  /**
   * An operator at either end of an argument, an expansion or comment at its start, or an escaped
   * space at its end.
   */
  private static final Pattern SYNTAX =
      Pattern.compile("^(?:[;&|`]|\\d?[<>]|\\$[({A-Za-z_]|//$)|[;&|\\\\]$");

  private static final Pattern AFTER_SEPARATOR = Pattern.compile("([;&|]+)([A-Za-z-]+)$");

  private ForeignSyntax() {}

  /**
   * Checks the words of a line.
   *
   * @throws UsageError if the line must not run
   */
  static void check(List<Word> words, boolean deletes) {
    for (int i = 0; i < words.size(); i++) {
      Word word = words.get(i);
      Word next = i + 1 < words.size() ? words.get(i + 1) : null;
      if (next == null && word.is("\\")) {
        throw new UsageError(
            "a backslash does not continue a line: join the lines, or write '\\' for a backslash");
      }
      if (!word.hasQuotes() && next != null && startsCommand(word, next)) {
        throw new UsageError(
            "'" + word.text() + "' does not separate commands: write one per line, or quote it");
      }
      if (!word.hasQuotes()) {
        checkArgument(word, deletes && next != null && mayEndKeys(word, next));
      }
    }
  }

  private static void checkArgument(Word word, boolean mayEndKeys) {
    String quoted = "'" + word.text() + "'";
    String invisible = InvisibleCharacters.inKey(word.text());
    if (invisible != null) {
      throw new UsageError(
          quoted + " has an invisible character, " + invisible + ": remove it, or quote the word");
    }
    if (mayEndKeys || looksLikeSyntax(word.text())) {
      throw new UsageError(
          quoted + " is one literal argument here, not syntax: quote it if you mean that");
    }
  }

  private static boolean startsCommand(Word word, Word next) {
    return word.text().matches(".*[;&|]") && next.beginsCommand();
  }

  /** Whether the next argument would not be a key in a system shell, as in {@code a>log b}. */
  private static boolean mayEndKeys(Word word, Word next) {
    return word.text().matches(".*[;&|<>`].*") && !next.text().startsWith("-");
  }

  /** Inside an argument, a separator is data unless it is doubled or precedes a command. */
  private static boolean looksLikeSyntax(String argument) {
    Matcher separator = AFTER_SEPARATOR.matcher(argument);
    if (SYNTAX.matcher(argument).find()) {
      return true;
    }
    return separator.find()
        && (separator.group(1).matches("&&|\\|\\|")
            || Commands.names().contains(separator.group(2).toLowerCase(Locale.ROOT)));
  }
}
