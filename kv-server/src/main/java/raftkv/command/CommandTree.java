package raftkv.command;

import static raftkv.command.UsageException.check;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Builds the picocli tree of {@code kv-server}, and words its help and errors. The root runs a
 * node, and each {@link Tool} is a subcommand. A command's model takes milliseconds to build, so a
 * run builds only the one that its first argument names.
 */
public final class CommandTree {
  private static final int MAX_WRONG_CHARACTERS = 2;

  /**
   * A section of the help.
   *
   * @param options a regular expression for the names of its options, without the dashes
   */
  public record Group(String heading, String options) {}

  private CommandTree() {}

  /** Arguments are taken literally: no {@code @file}, no variables, no removal of quotes. */
  public static CommandLine of(Object root, List<Tool> tools) {
    CommandLine program = new CommandLine(root);
    for (Tool tool : tools) {
      program.addSubcommand(
          new CommandLine(tool)
              .setPosixClusteredShortOptionsAllowed(!tool.takesPaths())
              .setUnmatchedOptionsArePositionalParams(tool.takesPaths())
              .setAllowOptionsAsOptionParameters(tool.takesPaths()));
    }
    return program.setExpandAtFiles(false).setTrimQuotes(false).setInterpolateVariables(false);
  }

  /** Asked before parsing, so that help is shown even if other arguments are wrong. */
  public static boolean asksForHelp(List<String> arguments) {
    return arguments.contains("--help") || arguments.contains("-h");
  }

  /** The help of a command. Options that are in no group come last. */
  public static String help(CommandLine command, List<Group> groups) {
    command.getCommandSpec().usageMessage().synopsisHeading("").sortOptions(false).width(80);
    command
        .getHelpSectionMap()
        .put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, help -> optionList(help, groups));
    return command.getUsageMessage(Help.Ansi.OFF).stripTrailing();
  }

  private static String optionList(Help help, List<Group> groups) {
    List<Group> all = new ArrayList<>(groups);
    all.add(new Group(groups.isEmpty() ? "Options" : "Other options", ".*"));
    List<OptionSpec> left = new ArrayList<>(help.commandSpec().options());
    StringBuilder text = new StringBuilder();
    for (Group group : all) {
      String names = "--(" + group.options() + ")";
      List<OptionSpec> own = left.stream().filter(o -> o.longestName().matches(names)).toList();
      left.removeAll(own);
      if (!own.isEmpty()) {
        text.append(help.createHeading("%n%s:%n", group.heading()));
        text.append(help.optionListExcludingGroups(new ArrayList<>(own)));
      }
    }
    return text.toString();
  }

  /** Describes a mistake in one line. */
  public static String describe(CommandLine.ParameterException mistake) {
    return switch (mistake) {
      case CommandLine.UnmatchedArgumentException unknown when !unknown.getUnmatched().isEmpty() ->
          unexpected(unknown.getUnmatched().get(0), mistake.getCommandLine());
      case CommandLine.OverwrittenOptionException twice ->
          nameOf(twice.getOverwritten()) + " is given twice";
      case CommandLine.MissingParameterException missing ->
          nameOf(missing.getMissing().get(0)) + " needs a value";
      default -> String.valueOf(mistake.getMessage()).lines().findFirst().orElse("");
    };
  }

  private static String nameOf(ArgSpec argument) {
    return argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
  }

  /** Describes an argument that the command does not take. */
  public static String unexpected(String argument, CommandLine command) {
    if (!argument.startsWith("-")) {
      return "unexpected argument '" + argument + "'";
    }
    String name = argument.split("=", -1)[0];
    List<String> known =
        command.getCommandSpec().options().stream().map(OptionSpec::longestName).toList();
    return "unknown option '" + name + "'" + suggestion(name, known).orElse("");
  }

  /** Returns the only path among a tool's arguments that are not known options. */
  public static String onePath(List<String> arguments, CommandLine tool) {
    for (String argument : arguments) {
      check(
          !argument.matches("--data-dir(=.*)?"),
          unexpected(argument, tool) + "; give the path without it");
      check(!argument.startsWith("--"), unexpected(argument, tool));
    }
    String label = tool.getCommandSpec().positionalParameters().get(0).paramLabel();
    check(!arguments.isEmpty() && !arguments.get(0).isEmpty(), label + " is required");
    if (arguments.size() > 1) {
      throw new UsageException(unexpected(arguments.get(1), tool));
    }
    return arguments.get(0);
  }

  /** Suggests the known name that was misspelled or cut short, as the end of a message. */
  public static Optional<String> suggestion(String typed, Collection<String> known) {
    String bare = bare(typed);
    return known.stream()
        .filter(name -> isNear(bare, bare(name)))
        .min(Comparator.comparingInt(name -> wrongCharacters(bare, bare(name))))
        .map(name -> "; did you mean " + name + "?");
  }

  private static String bare(String name) {
    return name.replaceAll("[-_]", "").toLowerCase(Locale.ROOT);
  }

  private static boolean isNear(String typed, String known) {
    return wrongCharacters(typed, known) <= Math.min(MAX_WRONG_CHARACTERS, typed.length() / 2)
        || (typed.length() > MAX_WRONG_CHARACTERS && known.startsWith(typed));
  }

  /** What is left of the longer name without the beginning and the end that both share. */
  private static int wrongCharacters(String a, String b) {
    int shorter = Math.min(a.length(), b.length());
    int start = 0;
    while (start < shorter && a.charAt(start) == b.charAt(start)) {
      start++;
    }
    int end = 0;
    while (start + end < shorter && a.endsWith(b.substring(b.length() - end - 1))) {
      end++;
    }
    return Math.max(a.length(), b.length()) - start - end;
  }
}
