package raftkv.server;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import raftkv.admin.Surroundings;
import raftkv.admin.Tools;
import raftkv.admin.migration.EtcdFlags;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.tls.CertTool;

/** Parses the command line and the environment, which are both parameters. */
public final class OptionParser {
  /** The command that shows the configuration instead of starting a node. */
  private static final String SHOW_CONFIG = "config";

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
   * @throws UsageError if an option is unknown or invalid, or contradicts another one
   */
  public static Request parse(String[] arguments, Map<String, String> environment, String version) {
    boolean shows = arguments.length > 0 && arguments[0].equals(SHOW_CONFIG);
    String[] words = shows ? Arrays.copyOfRange(arguments, 1, arguments.length) : arguments;
    Options options = new Options();
    CommandLine line = commandLine(options, environment);
    if (List.of(words).stream().anyMatch(OptionParser::asksForHelp)) {
      // Comes first, so that help is shown even if other options are wrong.
      return new Show(line.getUsageMessage(CommandLine.Help.Ansi.OFF).stripTrailing());
    }
    OptionSources sources = new OptionSources(environment, ConfigFile.NONE);
    CommandLine.ParseResult parsed = parse(line, words, sources);
    if (options.config != null) {
      // Parsed once more, now with the values of the file.
      sources = new OptionSources(environment, ConfigFile.read(options.config, line));
      parsed = parse(line, words, sources);
    }
    if (options.version) {
      return new Show("kv-server " + version);
    }
    ServerConfig config = OptionValues.config(options);
    List<String> warnings = sources.emptyValues(parsed, config.dataDirectory());
    String notes = warnings.stream().map("\nwarning: "::concat).collect(Collectors.joining());
    return shows ? new Show(sources.table(parsed) + notes) : new Serve(config, warnings);
  }

  /** Reads the options that a restore needs, without checking the others. */
  static Surroundings.@Nullable ConfiguredNode node(
      @Nullable String file, Map<String, String> environment) {
    String[] words = file == null ? new String[0] : new String[] {"--config", file};
    Options options = new Options();
    CommandLine line = commandLine(options, environment);
    try {
      parse(line, words, new OptionSources(environment, ConfigFile.NONE));
      if (options.config != null) {
        OptionSources sources =
            new OptionSources(environment, ConfigFile.read(options.config, line));
        CommandLine.ParseResult parsed = parse(line, words, sources);
        if (options.id != null) {
          sources.emptyValues(parsed, OptionValues.directory(options, options.id));
        }
      }
      if (options.id == null) {
        return null;
      }
      boolean joins = !options.join.isEmpty() || !options.joinRequired.isEmpty();
      boolean isAlone =
          options.peers.stream()
              .map(String::strip)
              .allMatch(p -> p.startsWith(options.id + "=") || p.equals("" + options.port));
      return new Surroundings.ConfiguredNode(
          options.id, OptionValues.directory(options, options.id), joins || isAlone);
    } catch (UsageError wrong) {
      throw new StorageFailure(ExitCode.USAGE, wrong.sentence());
    }
  }

  /** Sets the options that the words name, and leaves the others as they are. */
  static void override(Options options, List<String> words) {
    OptionSources none = new OptionSources(Map.of(), ConfigFile.NONE);
    parse(commandLine(options, Map.of()), words.toArray(new String[0]), none);
  }

  /** Arguments and variables are taken literally: no {@code @file}, no removal of quotes. */
  private static CommandLine commandLine(Options options, Map<String, String> environment) {
    return new CommandLine(options)
        .registerConverter(Path.class, new HomePaths(environment.getOrDefault("HOME", "")))
        .setExpandAtFiles(false)
        .setTrimQuotes(false)
        .setInterpolateVariables(false)
        .setOverwrittenOptionsAllowed(false);
  }

  /** Describes the options of a node and the tools, for man pages and completion. */
  public static CommandLine model() {
    CommandLine program = new CommandLine(new Options());
    CertTool.describe(program);
    Tools.describe(program);
    return program;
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
      throw new UsageError(EtcdFlags.explain(unknown.getUnmatched()).orElse(firstLine(unknown)));
    } catch (CommandLine.ParameterException wrong) {
      throw new UsageError(sources.placeInFile(wrong.getArgSpec()) + firstLine(wrong));
    }
    // picocli takes -hello for -h, and then reports no error.
    throw new UsageError("unknown option: " + line.getUnmatchedArguments());
  }

  private static boolean asksForHelp(String argument) {
    return argument.equals("--help") || argument.equals("-h");
  }

  private static String firstLine(CommandLine.ParameterException wrong) {
    String message = String.valueOf(wrong.getMessage()).lines().findFirst().orElse("");
    return wrong instanceof CommandLine.UnmatchedArgumentException
        ? message.replace("Unknown option", "unknown option").replace("Unmatched", "unexpected")
        : message;
  }
}
