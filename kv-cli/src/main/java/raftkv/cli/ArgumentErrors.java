package raftkv.cli;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.OverwrittenOptionException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;
import raftkv.cli.common.options.CommandText;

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

  /**
   * The options of etcdctl and other tools, alone or after their command, and what does the same
   * here.
   */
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
          Map.entry("get --recurse", "kv-cli list PREFIX"),
          Map.entry("get --recursive", "kv-cli list PREFIX"),
          Map.entry("del --recurse", "--prefix PREFIX"),
          Map.entry("del --recursive", "--prefix PREFIX"),
          Map.entry("del --force", "--yes"),
          Map.entry("load --prefix", "--add-prefix"),
          Map.entry("load --yes", "--force"),
          Map.entry("put --dry-run", "kv-cli load --raw --dry-run FILE"),
          Map.entry("put --format", "kv-cli load --format FORMAT FILE"),
          Map.entry("export --json", "kv-cli list -o json"),
          Map.entry("lock --nonblock", "--wait 0"),
          Map.entry("lock --no-wait", "--wait 0"),
          Map.entry("--json", "-o json"),
          Map.entry("--raw", "-o raw"),
          Map.entry("--text", "-o text"),
          Map.entry("--format", "--output"),
          Map.entry("--host", "--endpoints"),
          Map.entry("--server", "--endpoints"),
          Map.entry("--address", "--endpoints"),
          Map.entry("-w", "--output"),
          Map.entry("--write-out", "--output"),
          Map.entry("--cacert", "--tls-ca"),
          Map.entry("--cert", "--tls-cert"),
          Map.entry("--key", "--tls-key"),
          Map.entry("--password", "--password-file"),
          Map.entry("--command-timeout", "--timeout"),
          Map.entry("--dial-timeout", "--timeout"));

  /** The commands whose arguments may well look like a long option: values, and programs. */
  private static final Set<String> TAKING_ANY_TEXT = Set.of("put", "cas", "lock", "elect");

  private ArgumentErrors() {}

  /**
   * Whether the mistake that {@link #describe} found may be an argument that starts with a dash.
   */
  static boolean mayBeValue(String sentence, CommandSpec command) {
    if (!sentence.startsWith("unknown option") || command.positionalParameters().isEmpty()) {
      return false;
    }
    boolean isMistyped = sentence.matches("unknown option '(--.*|-[a-z])', did you mean .*");
    boolean isLong = sentence.startsWith("unknown option '--");
    return !isMistyped && (!isLong || TAKING_ANY_TEXT.contains(command.name()));
  }

  /** Describes the arguments of a put that does not have exactly a key and a value. */
  static String notKeyAndValue(List<String> words) {
    if (words.size() > 2) {
      String value = CommandText.word(String.join(" ", words.subList(1, words.size())));
      return "put takes one value; quote it if it has spaces: kv-cli put "
          + (CommandText.word(words.get(0)) + " " + value);
    }
    String[] pair = words.isEmpty() ? new String[0] : words.get(0).split("=", 2);
    if (pair.length == 2 && !pair[0].isEmpty()) {
      return "a space separates key and value: kv-cli put "
          + (CommandText.word(pair[0]) + " " + CommandText.word(pair[1]));
    }
    return "put requires a key and a value, or --from FILE";
  }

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
      boolean mayBeSplit = !command.positionalParameters().isEmpty();
      return "unexpected argument '"
          + word
          + "'"
          + (mayBeSplit ? ": quote an argument that has spaces" : "");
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
      boolean isShort = word.startsWith("-") && !word.startsWith("--");
      if (isShort && rest.startsWith("-") && word.endsWith(rest.substring(1))) {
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
    if (missing.get(0).paramLabel().equals("ACTION")) {
      return "missing ACTION: use " + missing.get(0).description()[0].replaceFirst("\\.$", "");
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
