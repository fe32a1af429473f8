package raftkv.server;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** Parses the command line and the environment, which are both parameters. */
public final class OptionParser {
  /** The command that shows the configuration instead of starting a node. */
  private static final String SHOW_CONFIG = "config";

  private OptionParser() {}

  /** What the user asks for. */
  public sealed interface Request {}

  /** Runs a server. */
  public record Serve(ServerConfig config) implements Request {}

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
    // Arguments and variables are taken literally: no @file, no removal of quotes, no ${...}.
    CommandLine line =
        new CommandLine(options)
            .registerConverter(Path.class, new HomePaths(environment.getOrDefault("HOME", "")))
            .setExpandAtFiles(false)
            .setTrimQuotes(false)
            .setInterpolateVariables(false)
            .setOverwrittenOptionsAllowed(false);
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
    ServerConfig config = config(options);
    return shows ? new Show(sources.table(parsed)) : new Serve(config);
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

  private static ServerConfig config(Options options) {
    int id = required(options.id, "--id");
    int port = required(options.port, "--port");
    MemberOptions members = new MemberOptions(options, id, port);
    return new ServerConfig(
        members.peers().self(),
        port,
        members.peers().peers(),
        members.joining(),
        members.listen(),
        members.advertise(),
        directory(options, id),
        level(options.logLevel),
        target(options.logTo),
        options.slowRequestMs,
        times(options),
        new ServerConfig.Snapshots(
            options.snapshotLogBytes, options.retainedLogBytes, options.diskQuotaBytes),
        options.upgradeDelaySeconds,
        new ServerConfig.SessionLimits(
            options.maxSessions, options.sessionWindow, options.maxStoredAnswerBytes),
        http(options),
        List.copyOf(options.httpHosts),
        SecurityOptions.tls(options),
        SecurityOptions.secret(options));
  }

  private static ServerConfig.@Nullable Http http(Options options) {
    boolean isSecured = isYes("--http-tls", options.httpTls);
    if (options.httpPort == null) {
      return null;
    }
    int port = options.httpPort;
    String advertise = options.httpAdvertise;
    return new ServerConfig.Http(
        port,
        Addresses.parseHost(options.httpListen),
        advertise == null ? null : Addresses.parse("--http-advertise", advertise, port),
        isSecured);
  }

  static boolean isYes(String option, String word) {
    return switch (word.toLowerCase(Locale.ROOT)) {
      case "yes", "true", "on", "1" -> true;
      case "no", "false", "off", "0" -> false;
      default -> throw new UsageError("invalid " + option + " '" + word + "': use yes or no");
    };
  }

  private static ServerConfig.Times times(Options options) {
    Integer min = options.electionTimeoutMinMs;
    Integer max = options.electionTimeoutMaxMs;
    ServerConfig.Times defaults = ServerConfig.Times.DEFAULT;
    return new ServerConfig.Times(
        min == null ? defaults.electionTimeoutMinMs() : min,
        max == null ? defaults.electionTimeoutMaxMs() : max,
        options.heartbeatMs,
        min == null && max == null);
  }

  private static int required(@Nullable Integer value, String option) {
    if (value == null) {
      String variable = OptionSources.PREFIX + option.substring(2).toUpperCase(Locale.ROOT);
      throw new UsageError(option + " is required (or set " + variable + ")");
    }
    return value;
  }

  private static Path directory(Options options, int id) {
    try {
      return Objects.requireNonNullElseGet(
          options.dataDirectory, () -> Path.of("data", "node" + id));
    } catch (InvalidPathException wrong) {
      throw new UsageError("--data-dir: " + wrong.getMessage());
    }
  }

  private static String level(String level) {
    String lower = level.toLowerCase(Locale.ROOT);
    return switch (lower) {
      case "error", "warn", "info", "debug", "trace" -> lower;
      default ->
          throw new UsageError(
              "invalid --log-level '" + level + "': use error, warn, info, debug or trace");
    };
  }

  private static ServerConfig.LogTarget target(String target) {
    return switch (target.toLowerCase(Locale.ROOT)) {
      case "console" -> ServerConfig.LogTarget.CONSOLE;
      case "file" -> ServerConfig.LogTarget.FILE;
      case "both" -> ServerConfig.LogTarget.BOTH;
      default ->
          throw new UsageError("invalid --log-to '" + target + "': use console, file or both");
    };
  }
}
