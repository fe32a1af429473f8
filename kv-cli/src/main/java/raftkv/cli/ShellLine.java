package raftkv.cli;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import raftkv.cli.common.input.Input;

/** A line of the shell, examined for whether the lines after it are commands or its input. */
record ShellLine(List<Word> words) {
  private static final Set<String> READING_STDIN =
      Set.of("put", "cas", "load", "revert", "sync", "user");
  private static final Set<String> FILE_OPTIONS = Set.of("--from", "--from-file");

  /** Drops the program's name, with which a pasted command begins. */
  ShellLine {
    if (words.size() > 1 && words.get(0).isProgram()) {
      words = words.subList(1, words.size());
    }
  }

  /** Splits a line without regard to quotes, so that even a malformed line can be examined. */
  static ShellLine approximate(String line) {
    return new ShellLine(
        Arrays.stream(line.split("[\\s\\h]+"))
            .filter(word -> !word.isEmpty())
            .takeWhile(word -> !word.startsWith("#"))
            .map(Word::bare)
            .toList());
  }

  String[] arguments() {
    return words.stream().map(Word::text).toArray(String[]::new);
  }

  private boolean startsWith(String keyword) {
    return !words.isEmpty() && words.get(0).text().equalsIgnoreCase(keyword);
  }

  /** Whether the line ends the shell. */
  boolean isEnd() {
    return startsWith("exit") || startsWith("quit");
  }

  /** Whether the line is valid only inside a transaction. */
  boolean isTxnClause() {
    return startsWith("if") || startsWith("else");
  }

  /** Whether the line starts a transaction, or was probably meant to. */
  boolean isTxn() {
    return command().equals("txn");
  }

  /** Whether any of the line's arguments may name keys to delete. */
  boolean isDelete() {
    return command().equals("del");
  }

  /** Whether the line asks for a value, a password or a file from stdin. */
  boolean namesStdin() {
    return READING_STDIN.contains(command())
        && !hasLiteralDash()
        && words.stream().anyMatch(word -> Input.isStdin(word.text().replaceFirst("^--.*=", "")));
  }

  /**
   * Whether the value to store is a quoted dash. The value follows the key, which may be one too.
   */
  boolean hasLiteralDash() {
    for (int i = words.size() - 1; i > 0; i--) {
      String previous = words.get(i - 1).text();
      if (words.get(i).text().equals("-") && !previous.equals("--if-value")) {
        boolean takesValue = command().equals("put") || command().equals("cas");
        return takesValue && words.get(i).isQuoted() && !FILE_OPTIONS.contains(previous);
      }
    }
    return false;
  }

  /** Returns the intended command, even if it or an option before it is mistyped. */
  private String command() {
    for (Word word : words) {
      if (Commands.names().contains(word.text())) {
        return word.text();
      }
    }
    String first = words.isEmpty() ? "" : words.get(0).text();
    return Suggestion.meantBy(first, Commands.names());
  }
}
