package raftkv.server;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import raftkv.admin.Tools;
import raftkv.admin.migration.EtcdFlags;
import raftkv.command.CommandTree;
import raftkv.command.CommandTree.Group;
import raftkv.command.Surroundings;
import raftkv.command.UsageException;
import raftkv.os.BuildCommit;
import raftkv.storage.DataDirectory;

/** Parses the command line and the environment, which are both parameters. */
public final class OptionParser {
  /** The command that shows the configuration instead of starting a node. */
  private static final String SHOW_CONFIG = "config";

  private static final List<Group> GROUPS =
      List.of(
          new Group("The node", "config|id|data-dir"),
          new Group("Addresses", "port|client-port|shed-.*|listen|advertise.*"),
          new Group("Members", "peers|join.*|replace|replica"),
          new Group("Security", "tls-.*|cluster-secret-.*|token-ttl|audit-prefix"),
          new Group("Logging and monitoring", "log-.*|slow-request-ms|http-.*"),
          new Group("Elections", "election-.*|heartbeat-ms"),
          new Group("Disk", ".*-log-bytes|disk-quota"),
          new Group("Client sessions", ".*session.*|max-stored-answer-bytes"));

  private OptionParser() {}

  /** What the user asks for. */
  public sealed interface Request {}

  /** Runs a server, which logs the warnings about its options. */
  public record Serve(ServerConfig config, List<String> warnings) implements Request {}

  /** Shows a text and exits. */
  public record Show(String text) implements Request {}

  /**
   * Parses the arguments. Options that are missing are looked up in the environment, then in the
   * configuration file.
   *
   * @throws UsageException if an option is unknown or invalid, or contradicts another one
   */
  public static Request parse(String[] arguments, Map<String, String> environment, String version) {
    boolean shows = arguments.length > 0 && arguments[0].equals(SHOW_CONFIG);
    String[] words = shows ? Arrays.copyOfRange(arguments, 1, arguments.length) : arguments;
    Options options = new Options();
    CommandLine line = commandLine(options, environment);
    if (CommandTree.asksForHelp(List.of(words))) {
      return new Show(CommandTree.help(line, GROUPS));
    }
    if (!shows && words.length > 0 && !words[0].startsWith("-")) {
      throw unknownCommand(words[0]);
    }
    OptionSources sources = new OptionSources(environment, ConfigFile.NONE);
    CommandLine.ParseResult parsed = parse(line, words, sources);
    if (options.config != null) {
      // Parsed once more, now with the values of the file.
      sources = new OptionSources(environment, ConfigFile.read(options.config, line));
      parsed = parse(line, words, sources);
    }
    if (options.version) {
      String commit = BuildCommit.of(Options.class).map(id -> " (commit " + id + ")").orElse("");
      return new Show("kv-server " + version + commit);
    }
    ServerConfig config = OptionValues.config(options);
    List<String> warnings = sources.emptyValues(parsed, dangers(options, config));
    String notes = warnings.stream().map("\nwarning: "::concat).collect(Collectors.joining());
    return shows ? new Show(sources.table(parsed) + notes) : new Serve(config, warnings);
  }

  /** The options whose default would do harm to this node, and that harm. */
  private static Map<String, String> dangers(Options options, ServerConfig config) {
    Map<String, String> dangers = new HashMap<>(newStore(config.dataDirectory()));
    boolean hasNoPeers = String.join("", options.peers).isBlank();
    if (hasNoPeers && config.joining().contacts().isEmpty() && dangers.containsKey("data-dir")) {
      String harm = "this node, which has no data, would form a cluster of its own";
      dangers.putAll(Map.of("peers", harm, "join", harm));
    }
    if (config.tls() != null) {
      dangers.put("tls-allowed-names", "every certificate of the CA would be accepted");
      dangers.put("tls-operators", "every certificate of the CA could be an operator's");
    }
    return dangers;
  }

  /** The same for the data directory alone; empty if it has data. */
  private static Map<String, String> newStore(Path directory) {
    return Files.notExists(directory.resolve(DataDirectory.IDENTITY))
        ? Map.of("data-dir", "a new store would start in " + directory)
        : Map.of();
  }

  /** Reads the options that a restore needs, without checking the others. */
  static Surroundings.@Nullable ConfiguredNode node(
      @Nullable String file, Map<String, String> environment) {
    String[] words = file == null ? new String[0] : new String[] {"--config", file};
    Options options = new Options();
    CommandLine line = commandLine(options, environment);
    OptionSources sources = new OptionSources(environment, ConfigFile.NONE);
    CommandLine.ParseResult parsed = parse(line, words, sources);
    if (options.config != null) {
      sources = new OptionSources(environment, ConfigFile.read(options.config, line));
      parsed = parse(line, words, sources);
    }
    if (options.id == null) {
      return null;
    }
    Path directory = OptionValues.directory(options, options.id);
    sources.emptyValues(parsed, newStore(directory));
    boolean joins = !options.join.isEmpty() || !options.joinRequired.isEmpty();
    boolean isAlone =
        options.peers.stream()
            .map(String::strip)
            .allMatch(p -> p.startsWith(options.id + "=") || p.equals("" + options.port));
    return new Surroundings.ConfiguredNode(options.id, directory, joins, !isAlone);
  }

  /** Sets the options that the words name, and leaves the others as they are. */
  static void override(Options options, List<String> words) {
    OptionSources none = new OptionSources(Map.of(), ConfigFile.NONE);
    parse(commandLine(options, Map.of()), words.toArray(new String[0]), none);
  }

  private static CommandLine commandLine(Options options, Map<String, String> environment) {
    return CommandTree.of(options, List.of())
        .registerConverter(Path.class, new HomePaths(environment.getOrDefault("HOME", "")));
  }

  /** Describes the options of a node and the tools, for man pages and completion. */
  public static CommandLine model() {
    return CommandTree.of(new Options(), Tools.NAMES.stream().map(Tools::create).toList());
  }

  private static CommandLine.ParseResult parse(
      CommandLine line, String[] words, OptionSources sources) {
    line.setDefaultValueProvider(sources);
    try {
      CommandLine.ParseResult parsed = line.parseArgs(words);
      if (line.getUnmatchedArguments().isEmpty()) {
        return parsed;
      }
    } catch (CommandLine.UnmatchedArgumentException unknown) {
      throw new UsageException(
          EtcdFlags.explain(unknown.getUnmatched()).orElse(CommandTree.describe(unknown)));
    } catch (CommandLine.ParameterException wrong) {
      throw new UsageException(
          sources.placeInFile(wrong.getArgSpec()) + CommandTree.describe(wrong));
    }
    // picocli takes -hello for -h, and then reports no error.
    throw new UsageException(CommandTree.unexpected(line.getUnmatchedArguments().get(0), line));
  }

  private static UsageException unknownCommand(String name) {
    List<String> known = new ArrayList<>(Tools.NAMES);
    known.addAll(List.of(SHOW_CONFIG, "health", "--help", "--version"));
    // Only the launcher for Unix has the command health.
    known.remove(name);
    String advice = "; to use a running cluster, run kv-cli. A node starts with options only";
    return new UsageException(
        "unknown command '" + name + "'" + CommandTree.suggestion(name, known).orElse(advice));
  }
}
