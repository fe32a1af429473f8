package raftkv.cli;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.InvalidPathException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.FileError;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.options.Clients;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.options.Version;
import raftkv.cli.common.output.Excerpt;
import raftkv.cli.common.output.Terminal;
import raftkv.cli.load.ExportCommand;
import raftkv.client.KvException;
import raftkv.os.LineFeeds;

/**
 * Parses the arguments, runs the command, and reports failures with a sentence and an exit code.
 */
public final class Cli {
  /** Commands that need the models of all others. */
  private static final Set<String> NEEDING_ALL = Set.of("help", "completion");

  private final Terminal terminal;

  /** For the progress bar, whose control characters must not be escaped. */
  private final Terminal plain;

  private final GrpcStartup grpc;

  /** Creates a command line on the terminal. */
  public Cli(Terminal terminal) {
    this(terminal, new GrpcStartup());
  }

  Cli(Terminal terminal, GrpcStartup grpc) {
    this.grpc = grpc;
    this.terminal = terminal.escaped();
    this.plain = terminal;
  }

  /**
   * Runs one call and returns its exit code. Errors of the user or the cluster never cause an
   * exception.
   */
  public int run(String... args) {
    if (asksOnlyForVersion(args)) {
      // Starting picocli would take longer than all the rest.
      terminal.out().print(Version.text() + "\n");
      return terminal.out().checkError() ? withoutOutput(ExitCode.DONE, null) : ExitCode.DONE;
    }
    try (Clients clients = new Clients()) {
      return run(clients, args);
    }
  }

  static boolean asksOnlyForVersion(String[] args) {
    return args.length == 1 && args[0].equals("--version");
  }

  /** Runs one call with connections that others may use too. */
  int run(Clients clients, String... args) {
    String unreadable = UndecodableArgument.in(args);
    if (unreadable != null) {
      terminal.message("kv-cli: " + Excerpt.of(unreadable));
      return ExitCode.USAGE;
    }
    RootCommand root = new RootCommand(terminal, plain, clients);
    CommandLine line = new CommandLine(root);
    String command = CommandFinder.in(line.getCommandSpec(), args);
    if (command != null && !Commands.names().contains(command)) {
      terminal.message("kv-cli: " + Excerpt.of(ArgumentErrors.unknownCommand(command)));
      terminal.message("  Try 'kv-cli --help'.");
      return ExitCode.USAGE;
    }
    prepare(line, command);
    int code = parseAndExecute(line, root, args.length == 0 ? new String[] {"--help"} : args);
    return terminal.out().checkError() ? withoutOutput(code, line.getParseResult()) : code;
  }

  /**
   * Returns the exit code after the output could not be written. A more specific code stays. A
   * reader that closes its pipe early, such as {@code head}, is not an error, except for exports
   * and writes.
   */
  private int withoutOutput(int code, CommandLine.@Nullable ParseResult parsed) {
    CommandLine.ParseResult command = parsed == null ? null : parsed.subcommand();
    Object ran =
        command == null || command.isUsageHelpRequested()
            ? null
            : command.commandSpec().userObject();
    boolean changing = changesCluster(ran);
    if (!changing && !(ran instanceof ExportCommand) && terminal.outIsPipe().getAsBoolean()) {
      return code;
    }
    terminal.message("kv-cli: could not write all of the output");
    if (code != ExitCode.DONE) {
      return code;
    }
    return changing ? ExitCode.UNKNOWN : ExitCode.UNAVAILABLE;
  }

  private static boolean changesCluster(@Nullable Object command) {
    return command instanceof Subcommand subcommand && subcommand.changesCluster();
  }

  /** Describes all commands, for man pages and completion. */
  public CommandLine model() {
    try (Clients clients = new Clients()) {
      RootCommand root = new RootCommand(terminal, plain, clients);
      CommandLine line = new CommandLine(root);
      prepare(line, null);
      return line;
    }
  }

  private void prepare(CommandLine line, @Nullable String named) {
    boolean all = named == null || NEEDING_ALL.contains(named);
    for (String name : Commands.names()) {
      // Building the model of a command takes milliseconds, so only the named one is built.
      if (all || name.equals(named)) {
        line.addSubcommand(name, Commands.create(name));
        CommandLine added = Objects.requireNonNull(line.getSubcommands().get(name));
        CommandHelp.install(added.getCommandSpec());
      }
    }
    Commands.listInHelp(line.getCommandSpec());
    // Arguments are data: picocli must not expand @file or remove quotes. This also applies to the
    // subcommands added above.
    line.setExpandAtFiles(false);
    line.setTrimQuotes(false);
    line.setInterpolateVariables(false);
    line.setOut(LineFeeds.forHelp(terminal.out()));
    line.setErr(LineFeeds.forHelp(terminal.err()));
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setUsageHelpAutoWidth(false);
    // Output to a terminal is escaped, so color codes would appear as text.
    line.setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
  }

  /**
   * Avoids {@link CommandLine#execute}, which returns 1 for an exception that it did not expect.
   */
  private int parseAndExecute(CommandLine line, RootCommand root, String[] args) {
    try {
      return execute(line.parseArgs(args), root);
    } catch (CommandLine.ParameterException mistake) {
      return onUsageError(mistake, args);
    } catch (CommandLine.ExecutionException failed) {
      return onFailure(
          Objects.requireNonNullElse(failed.getCause(), failed), failed.getCommandLine(), root);
    }
  }

  /** Runs the command, or shows the requested help. */
  private int execute(CommandLine.ParseResult parsed, RootCommand root) {
    CommandLine.ParseResult last = parsed;
    while (last.hasSubcommand()) {
      last = last.subcommand();
    }
    CommandLine command = last.commandSpec().commandLine();
    grpc.await();
    if (!last.isUsageHelpRequested() && !last.isVersionHelpRequested()) {
      readEnvironment(root, command);
    } else if (!last.unmatched().isEmpty() && !asksForHelp(parsed.originalArgs())) {
      // In a value such as -hello picocli finds -h, and would show the help instead of storing the
      // value.
      throw new CommandLine.UnmatchedArgumentException(command, last.unmatched());
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  private static boolean asksForHelp(List<String> words) {
    return words.contains("-h") || words.contains("--help") || words.contains("--version");
  }

  private static void readEnvironment(RootCommand root, CommandLine command) {
    try {
      root.readEnvironment();
    } catch (UsageError wrong) {
      throw new CommandLine.ParameterException(command, String.valueOf(wrong.getMessage()));
    }
  }

  private int onUsageError(CommandLine.ParameterException mistake, String[] args) {
    CommandLine.Model.CommandSpec command = mistake.getCommandLine().getCommandSpec();
    String sentence = ArgumentErrors.describe(mistake, args);
    terminal.message("kv-cli: " + Excerpt.of(sentence));
    if (ArgumentErrors.mayBeValue(sentence, command)) {
      terminal.message("  Put '--' before a value that starts with '-'.");
    }
    terminal.message("  Try '" + command.qualifiedName() + " --help'.");
    return ExitCode.USAGE;
  }

  private int onFailure(Throwable failure, CommandLine of, RootCommand root) {
    if (failure instanceof KvException refused) {
      return new FailureReporter(root).report(of.getCommandName(), refused);
    }
    if (failure instanceof UsageError || failure instanceof InvalidPathException) {
      terminal.message("kv-cli: " + Excerpt.of(String.valueOf(failure.getMessage())));
      terminal.message("  Try 'kv-cli " + of.getCommandName() + " --help'.");
      return ExitCode.USAGE;
    }
    if (failure instanceof InterruptedException) {
      terminal.message("kv-cli: " + of.getCommandName() + " was interrupted");
      return ExitCode.DONE;
    }
    if (failure instanceof IOException || failure instanceof UncheckedIOException) {
      terminal.message("kv-cli: cannot read: " + Excerpt.of(FileError.describe(failure)));
      return ExitCode.USAGE;
    }
    reportCrash(failure, terminal.err());
    // A read has changed nothing, and would fail again.
    return changesCluster(of.getCommand()) ? ExitCode.UNKNOWN : ExitCode.REFUSED;
  }

  static void reportCrash(Throwable failure, PrintStream err) {
    err.print("kv-cli: internal error, please report it: ");
    failure.printStackTrace(err);
    err.flush();
  }
}
