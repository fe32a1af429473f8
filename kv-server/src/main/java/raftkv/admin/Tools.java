package raftkv.admin;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.InvalidPathException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import raftkv.admin.inspect.SnapshotDumpTool;
import raftkv.admin.inspect.VerifyTool;
import raftkv.admin.inspect.WalDumpTool;
import raftkv.admin.restore.ExportEtcdTool;
import raftkv.admin.restore.ExtractTool;
import raftkv.admin.restore.RestoreRequest;
import raftkv.command.CommandTree;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.command.Surroundings;
import raftkv.command.Tool;
import raftkv.command.UsageException;
import raftkv.errors.Causes;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.os.LineFeeds;
import raftkv.tls.CertOptions;

/** The subcommands of {@code kv-server}. Runs the one that the command line names. */
public final class Tools {
  public static final List<String> NAMES =
      List.of("cert", "wal-dump", "snapshot-dump", "verify", "restore", "extract", "export-etcd");

  private Tools() {}

  /** Loads only this tool's classes. */
  public static Tool create(String name) {
    return switch (name) {
      case "cert" -> new CertOptions();
      case "wal-dump" -> new WalDumpTool();
      case "snapshot-dump" -> new SnapshotDumpTool();
      case "verify" -> new VerifyTool.Options();
      case "restore" -> new RestoreRequest.Options();
      case "extract" -> new ExtractTool.Options();
      case "export-etcd" -> new ExportEtcdTool.Options();
      default -> throw new IllegalArgumentException("no tool " + name);
    };
  }

  /** Whether the command line names a tool, instead of options of a node. */
  public static boolean isTool(String[] arguments) {
    return arguments.length > 0 && NAMES.contains(arguments[0]);
  }

  /** Runs the tool without progress reports, signal handling or a node's configuration. */
  public static ExitCode run(String[] arguments, PrintStream out, PrintStream err) {
    return run(arguments, out, err, () -> 0, 0, task -> {}, Surroundings.NONE);
  }

  /**
   * Runs the tool, and reports its failure in one message.
   *
   * @param arguments the tool's name and its arguments
   * @param stderr for errors, warnings and progress
   */
  public static ExitCode run(
      String[] arguments,
      PrintStream stdout,
      PrintStream stderr,
      LongSupplier nanoClock,
      long nowMillis,
      Consumer<Runnable> atExit,
      Surroundings surroundings) {
    PrintStream out = LineFeeds.of(stdout);
    PrintStream err = LineFeeds.of(stderr);
    Tool tool = create(arguments[0]);
    // Without the node's options, whose variables may be invalid or meant for a running node.
    CommandLine program = CommandTree.of(CommandSpec.create().name("kv-server"), List.of(tool));
    CommandLine command = Objects.requireNonNull(program.getSubcommands().get(arguments[0]));
    List<String> rest = List.of(arguments).subList(1, arguments.length);
    if (CommandTree.asksForHelp(rest)) {
      CommandTree.help(command, tool.groups()).lines().forEach(out::println);
      return ExitCode.CLEAN;
    }
    String name = command.getCommandSpec().qualifiedName();
    Progress progress = new Progress(line -> err.println(name + ": " + line), nanoClock);
    String seeHelp = " (see " + name + " --help)";
    try {
      program.parseArgs(arguments);
      return tool.run(
          new Invocation(command, rest, out, progress, nowMillis, atExit, surroundings));
    } catch (CommandLine.ParameterException wrong) {
      return fail(ExitCode.USAGE, CommandTree.describe(wrong) + seeHelp, progress);
    } catch (UsageException | InvalidPathException wrong) {
      return fail(ExitCode.USAGE, Causes.message(wrong) + seeHelp, progress);
    } catch (StorageFailure failure) {
      return fail(failure.exitCode(), Causes.message(failure), progress);
    } catch (IOException failure) {
      return fail(ExitCode.UNAVAILABLE, progress.describe(failure), progress);
    } catch (OutOfMemoryError failure) {
      return fail(ExitCode.MEMORY, "the data does not fit in memory: raise KV_HEAP", progress);
    }
  }

  private static ExitCode fail(ExitCode code, String message, Progress progress) {
    progress.note(message);
    return code;
  }
}
