package raftkv.e2e.docs;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import raftkv.admin.Tools;
import raftkv.cli.Cli;
import raftkv.cli.common.output.Terminal;
import raftkv.server.OptionParser;

/**
 * Checks commands of kv-cli and kv-server without executing them. An incomplete command passes,
 * since prose often names only a part.
 */
final class CommandCheck {
  /** A command ends with its line, a comment, a redirection or another operator of the shell. */
  private static final Pattern COMMAND =
      Pattern.compile("(?<![^\\s(])(?:bin/)?(kv-(?:cli|server) [^\\n#|<>&;)]+)");

  private static final Pattern WORD = Pattern.compile("\"[^\"]*\"|'[^']*'?|\\S+");

  /** A word in capitals, or a quoted variable of the shell. */
  private static final String PLACEHOLDER = "(?<= )([A-Z]+\\b(?!=)|\"\\$\\w+\")";

  private CommandCheck() {}

  /** Finds the commands in a block or in inline code. */
  static List<String> commandsIn(String code) {
    // In a table, a\|b offers a choice.
    String joined = code.replace("\\\n", " ").replaceAll("\\\\\\|\\w+", "");
    return COMMAND.matcher(joined).results().map(found -> found.group(1).strip()).toList();
  }

  /** Returns what is wrong with a command. */
  static Optional<String> errorIn(String command) {
    // Brackets and dots belong to a synopsis. 1 is a valid number, time, size, name and path.
    String filled = command.replaceAll("[\\[\\]…]|\\.\\.\\.", "").replaceAll(PLACEHOLDER, "1");
    List<String> words = WORD.matcher(filled).results().skip(1).map(word -> word.group()).toList();
    Optional<String> error = command.startsWith("kv-cli") ? cliError(words) : serverError(words);
    return error.map(text -> command + ": " + text);
  }

  private static Optional<String> cliError(List<String> words) {
    Optional<String> error = parseCli(words);
    if (error.isPresent() && words.getLast().startsWith("--")) {
      // Prose may leave out the value of the last option.
      List<String> completed = new ArrayList<>(words);
      completed.add("1");
      return parseCli(completed);
    }
    return error;
  }

  /** With -h, kv-cli only parses. Unlike -h alone, -hv does not excuse unknown arguments. */
  private static Optional<String> parseCli(List<String> words) {
    List<String> arguments = new ArrayList<>(words);
    arguments.removeIf("--help"::equals);
    arguments.add(arguments.contains("--") ? arguments.indexOf("--") : arguments.size(), "-hv");
    Output output =
        Output.of(stream ->
            new Cli(
                    new Terminal(
                        stream, stream, InputStream.nullInputStream(), Map.of(), () -> false))
                .run(arguments.toArray(new String[0])));
    return output.exitCode() == 0 ? Optional.empty() : Optional.of(output.text());
  }

  /** The tools cannot parse without running, so this looks for the words in their help. */
  private static Optional<String> serverError(List<String> words) {
    String help = serverHelp(words.isEmpty() ? "" : words.get(0));
    int named = words.indexOf("cert") == 0 ? 2 : 1;
    return words.stream()
        .filter(word ->
            word.startsWith("--") || (words.indexOf(word) < named && word.matches("[a-z-]+")))
        .filter(word ->
            !Pattern.compile("(?<![\\w-])" + Pattern.quote(word) + "(?![\\w-])")
                .matcher(help)
                .find())
        .findFirst()
        .map(word -> "its help has no " + word);
  }

  private static String serverHelp(String command) {
    String[] arguments = {command, "--help"};
    if (Tools.isTool(arguments)) {
      return Output.of(stream -> Tools.run(arguments, stream, stream).code()).text();
    }
    return ((OptionParser.Show) OptionParser.parse(arguments, Map.of(), "test")).text();
  }

  private record Output(int exitCode, String text) {
    static Output of(ToIntFunction<PrintStream> program) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      int exitCode = program.applyAsInt(new PrintStream(bytes, true, StandardCharsets.UTF_8));
      return new Output(exitCode, bytes.toString(StandardCharsets.UTF_8));
    }
  }
}
