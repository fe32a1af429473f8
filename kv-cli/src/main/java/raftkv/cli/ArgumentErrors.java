package raftkv.cli;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.OverwrittenOptionException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Describes a mistake in the arguments in the words of the help, instead of picocli's. */
final class ArgumentErrors {
  /** What people type who know etcdctl, or who look for a tool of kv-server here. */
  private static final Map<String, String> OTHER_COMMANDS =
      Map.ofEntries(
          Map.entry("restore", "kv-server restore"),
          Map.entry("extract", "kv-server extract"),
          Map.entry("export-etcd", "kv-server export-etcd"),
          Map.entry("verify", "kv-server verify"),
          Map.entry("wal-dump", "kv-server wal-dump"),
          Map.entry("snapshot-dump", "kv-server snapshot-dump"),
          Map.entry("cert", "kv-server cert"),
          Map.entry("config", "kv-server config"),
          Map.entry("version", "kv-cli --version"),
          Map.entry("snapshot save", "kv-cli backup"),
          Map.entry("snapshot restore", "kv-server restore"),
          Map.entry("snapshot status", "kv-server verify"),
          Map.entry("backup restore", "kv-server restore"),
          Map.entry("backup verify", "kv-server verify"),
          Map.entry("lease timetolive", "kv-cli lease info"));

  /** etcdctl's options, alone or after their command, and what does the same here. */
  private static final Map<String, String> OTHER_OPTIONS =
      Map.ofEntries(
          Map.entry("get --prefix", "kv-cli list PREFIX"),
          Map.entry("get --from-key", "kv-cli list --from KEY"),
          Map.entry("get --keys-only", "kv-cli list --keys PREFIX"),
          Map.entry("get --limit", "kv-cli list --limit N PREFIX"),
          Map.entry("get --count-only", "kv-cli count PREFIX"),
          Map.entry("get --print-value-only", "kv-cli get KEY"),
          Map.entry("get --rev", "--at"),
          Map.entry("list --rev", "--at"),
          Map.entry("list --keys-only", "--keys"),
          Map.entry("watch --rev", "--from"),
          Map.entry("-w", "--output"),
          Map.entry("--write-out", "--output"),
          Map.entry("--cacert", "--tls-ca"),
          Map.entry("--cert", "--tls-cert"),
          Map.entry("--key", "--tls-key"),
          Map.entry("--password", "--password-file"),
          Map.entry("--command-timeout", "--timeout"),
          Map.entry("--dial-timeout", "--timeout"));

  private ArgumentErrors() {}

  static String unknownCommand(String word) {
    String other = OTHER_COMMANDS.get(word.toLowerCase(Locale.ROOT));
    String meant = other == null ? Suggestion.meantBy(word, Commands.names()) : other;
    return "unknown command '" + word + "'" + Suggestion.asking(meant);
  }

  static String describe(ParameterException mistake, String[] args) {
    CommandSpec command = mistake.getCommandLine().getCommandSpec();
    int next = List.of(args).indexOf(command.name()) + 1;
    String twoWords = next < args.length ? command.name() + " " + args[next] : "";
    String other = OTHER_COMMANDS.get(twoWords);
    if (other != null) {
      return "unknown command '" + twoWords + "'" + Suggestion.asking(other);
    }
    if (mistake instanceof UnmatchedArgumentException unmatched
        && !unmatched.getUnmatched().isEmpty()) {
      return unexpected(typed(unmatched.getUnmatched().get(0), args), command);
    }
    if (mistake instanceof MissingParameterException missing) {
      return missing(missing, args);
    }
    if (mistake instanceof OverwrittenOptionException twice) {
      return nameOf(twice.getOverwritten()) + " is given more than once";
    }
    if (mistake.getCause() instanceof TypeConversionException why && mistake.getArgSpec() != null) {
      return invalid(mistake.getArgSpec(), String.valueOf(mistake.getValue()), why);
    }
    return String.valueOf(mistake.getMessage());
  }

  private static String unexpected(String word, CommandSpec command) {
    if (!word.startsWith("-")) {
      return "unexpected argument '" + word + "'";
    }
    String name = word.split("=", -1)[0];
    String other = OTHER_OPTIONS.getOrDefault(command.name() + " " + name, OTHER_OPTIONS.get(name));
    String meant = other == null ? Suggestion.meantBy(name, command.optionsMap().keySet()) : other;
    return "unknown option '" + word + "'" + Suggestion.asking(meant);
  }

  /**
   * Returns the argument as typed. Picocli removes short options from it and reports -ello for
   * -hello.
   */
  private static String typed(String rest, String[] args) {
    for (String word : args) {
      if (word.startsWith("-") && rest.startsWith("-") && word.endsWith(rest.substring(1))) {
        return word;
      }
    }
    return rest;
  }

  private static String missing(MissingParameterException mistake, String[] args) {
    List<ArgSpec> missing = mistake.getMissing();
    if (missing.get(0) instanceof OptionSpec option
        && (!option.required() || List.of(args).contains(option.longestName()))) {
      return option.longestName() + " requires a value";
    }
    return "missing " + enumeration(missing.stream().map(ArgumentErrors::nameOf), "and");
  }

  private static String invalid(ArgSpec argument, String value, TypeConversionException why) {
    if (argument.converters().length > 0) {
      return nameOf(argument) + ": " + why.getMessage();
    }
    Class<?> type = argument.auxiliaryTypes()[0];
    String advice;
    if (type.isEnum()) {
      Stream<String> choices =
          Stream.of(type.getEnumConstants()).map(each -> each.toString().toLowerCase(Locale.ROOT));
      advice = "use " + enumeration(choices, "or");
    } else if (argument.typeInfo().isBoolean()) {
      advice = "use true or false";
    } else {
      advice = value.matches("-?\\d+") ? "the number is out of range" : "expected a whole number";
    }
    return "invalid " + nameOf(argument) + " '" + value + "': " + advice;
  }

  /** A label in lower case, such as "finish", is the argument's only value and not its name. */
  private static String nameOf(ArgSpec argument) {
    if (argument instanceof OptionSpec option) {
      return option.longestName();
    }
    return argument.paramLabel().matches("[a-z]+") ? "argument" : argument.paramLabel();
  }

  /** Returns, for example, "a, b or c". */
  private static String enumeration(Stream<String> words, String conjunction) {
    return String.join(", ", words.toList()).replaceFirst(", ([^,]*)$", " " + conjunction + " $1");
  }
}
