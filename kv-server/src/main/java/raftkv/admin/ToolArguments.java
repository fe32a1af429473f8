package raftkv.admin;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine;

/** Parses the words after a tool's name into an object with picocli's annotations. */
final class ToolArguments {
  private ToolArguments() {}

  /** The arguments are wrong; the message says what. */
  static final class Wrong extends Exception {
    private static final long serialVersionUID = 1L;

    Wrong(String sentence) {
      super(sentence);
    }
  }

  /**
   * Takes each word literally: a path may begin with a dash or an @, and a value with two dashes.
   */
  static CommandLine commandLine(Object options) {
    return new CommandLine(options)
        .setExpandAtFiles(false)
        .setTrimQuotes(false)
        .setInterpolateVariables(false)
        .setPosixClusteredShortOptionsAllowed(false)
        .setUnmatchedOptionsArePositionalParams(true)
        .setAllowOptionsAsOptionParameters(true);
  }

  /** Describes the parameters and options, after an empty line. */
  static String help(Object options) {
    CommandLine.Help help =
        commandLine(options)
            .setSeparator(" ")
            .setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF))
            .getHelp();
    return System.lineSeparator() + help.parameterList() + help.optionList();
  }

  static <T> T parse(T options, List<String> words) throws Wrong {
    try {
      commandLine(options).parseArgs(words.toArray(String[]::new));
      return options;
    } catch (CommandLine.OverwrittenOptionException twice) {
      throw new Wrong(nameOf(twice.getOverwritten()) + " is given twice");
    } catch (CommandLine.MissingParameterException missing) {
      throw new Wrong(nameOf(missing.getMissing().get(0)) + " needs a value");
    } catch (CommandLine.ParameterException wrong) {
      throw new Wrong(String.valueOf(wrong.getMessage()));
    }
  }

  /** Returns the only path among the words that are not known options. */
  static String onePath(List<String> words, String label) throws Wrong {
    for (String word : words) {
      check(!word.startsWith("--"), "unknown option " + word);
    }
    check(!words.isEmpty() && !words.get(0).isEmpty(), label + " is required");
    if (words.size() > 1) {
      throw new Wrong("unexpected argument '" + words.get(1) + "'");
    }
    return words.get(0);
  }

  static Path path(String text) throws Wrong {
    try {
      return Path.of(text);
    } catch (InvalidPathException wrong) {
      throw new Wrong(String.valueOf(wrong.getMessage()));
    }
  }

  static void check(boolean right, String sentence) throws Wrong {
    if (!right) {
      throw new Wrong(sentence);
    }
  }

  private static String nameOf(CommandLine.Model.ArgSpec argument) {
    return argument instanceof CommandLine.Model.OptionSpec option
        ? option.longestName()
        : argument.paramLabel();
  }
}
