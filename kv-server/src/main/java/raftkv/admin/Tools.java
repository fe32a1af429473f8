package raftkv.admin;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.os.LineFeeds;
import raftkv.storage.FileDisk;
import raftkv.storage.io.IoCause;

/** Runs the tool that the command line names. */
public final class Tools {
  private static final String RESTORE = "restore";
  private static final String EXTRACT = "extract";
  private static final String EXPORT_ETCD = "export-etcd";
  private static final List<String> NAMES =
      List.of("wal-dump", "snapshot-dump", "verify", RESTORE, EXTRACT, EXPORT_ETCD);

  private Tools() {}

  /** The arguments of the tools that only read. */
  private static class Options {
    @Parameters(hidden = true)
    List<String> paths = new ArrayList<>();

    @Option(names = "--json", description = "print one JSON object per line")
    boolean json;
  }

  private static final class VerifyOptions extends Options {
    @Option(
        names = "--replay",
        description =
            "for an archive, also replay its newest base and log as a restore would, and compare"
                + " the state hashes")
    boolean replay;

    @Option(
        names = ArchiveOptions.SCRATCH,
        paramLabel = "DIR",
        description = "with --replay, where to keep large values meanwhile")
    String scratch = System.getProperty("java.io.tmpdir");
  }

  /** Whether the command line names a tool, instead of options of a node. */
  public static boolean isTool(String[] arguments) {
    return arguments.length > 0 && NAMES.contains(arguments[0]);
  }

  /** Runs the tool without progress reports or signal handling. */
  public static ExitCode run(String[] arguments, PrintStream out, PrintStream err) {
    return run(arguments, out, err, () -> 0, 0, task -> {});
  }

  /**
   * Runs the tool.
   *
   * @param arguments the tool's name and its arguments
   * @param stdout for the results
   * @param stderr for errors, warnings and progress
   * @param nowMillis the Unix time, from which a duration ago is counted
   * @param atExit registers a task to run when the process is terminated
   * @return the exit code
   */
  public static ExitCode run(
      String[] arguments,
      PrintStream stdout,
      PrintStream stderr,
      LongSupplier nanoClock,
      long nowMillis,
      Consumer<Runnable> atExit) {
    PrintStream out = LineFeeds.of(stdout);
    PrintStream err = LineFeeds.of(stderr);
    String name = arguments[0];
    List<String> rest = List.of(arguments).subList(1, arguments.length);
    if (rest.contains("--help") || rest.contains("-h")) {
      out.println(usage(name));
      if (List.of(RESTORE, EXTRACT, EXPORT_ETCD).contains(name)) {
        out.print(ToolArguments.help(options(name)));
      }
      return ExitCode.CLEAN;
    }
    Progress progress =
        new Progress(line -> err.println("kv-server " + name + ": " + line), nanoClock);
    if (name.equals(RESTORE)) {
      return new RestoreTool(out, err, FileDisk::open, progress, atExit).run(rest, nowMillis);
    }
    if (name.equals(EXTRACT)) {
      return new ExtractTool(out, err, progress).run(rest, nowMillis);
    }
    if (name.equals(EXPORT_ETCD)) {
      return new ExportEtcdTool(out, err, progress, atExit).run(rest, nowMillis);
    }
    try {
      Options options = ToolArguments.parse((Options) options(name), rest);
      Printer printer = new Printer(out, options.json ? Printer.Form.JSON : Printer.Form.TEXT);
      return run(name, options, printer, progress, err);
    } catch (ToolArguments.Wrong wrong) {
      err.println("kv-server " + name + ": expected one path: " + usage(name));
      return ExitCode.USAGE;
    }
  }

  private static ExitCode run(
      String name, Options options, Printer printer, Progress progress, PrintStream err)
      throws ToolArguments.Wrong {
    String path = ToolArguments.onePath(options.paths, "a path");
    try {
      Path input = Path.of(path);
      ForeignInput.reject(input, progress);
      if (EtcdSource.recognizes(input, progress)) {
        throw new Tool.WrongFile(
            path
                + " was written by etcd: check it with 'etcdutl snapshot status', or import it with 'kv-server restore'");
      }
      return tool(name, input, options).run(printer, progress);
    } catch (Tool.WrongFile foreign) {
      err.println("kv-server " + name + ": " + foreign.getMessage());
      return ExitCode.IDENTITY;
    } catch (IOException unreadable) {
      err.println("kv-server " + name + ": " + path + " cannot be read: " + IoCause.of(unreadable));
      return ExitCode.UNAVAILABLE;
    } catch (StorageFailure unopened) {
      err.println("kv-server " + name + ": " + unopened.getMessage());
      return unopened.exitCode();
    } catch (InvalidPathException wrong) {
      err.println("kv-server " + name + ": " + wrong.getMessage());
      return ExitCode.USAGE;
    }
  }

  /** A tool that builds a state. */
  interface Task {
    ExitCode run() throws IOException, ToolArguments.Wrong;
  }

  /** Runs the task, and reports its failure in one sentence. */
  static ExitCode reporting(Consumer<String> errors, String usage, Task task) {
    try {
      return task.run();
    } catch (ToolArguments.Wrong wrong) {
      errors.accept(wrong.getMessage() + " (" + usage + ")");
      return ExitCode.USAGE;
    } catch (StorageFailure failure) {
      errors.accept(String.valueOf(failure.getMessage()));
      return failure.exitCode();
    } catch (IOException failure) {
      errors.accept(IoCause.of(failure));
      return ExitCode.UNAVAILABLE;
    } catch (OutOfMemoryError failure) {
      errors.accept("the data does not fit in memory: raise KV_HEAP");
      return ExitCode.MEMORY;
    }
  }

  private static Tool tool(String name, Path path, Options options) {
    return switch (name) {
      case "wal-dump" -> new WalDumpTool(path);
      case "snapshot-dump" -> new SnapshotDumpTool(path);
      default ->
          new VerifyTool(
              path,
              options instanceof VerifyOptions verify && verify.replay
                  ? new RestoreDrill(path, Path.of(verify.scratch))
                  : null);
    };
  }

  /** Adds the tools to a description of the program, for man pages and completion. */
  public static void describe(CommandLine program) {
    for (String name : NAMES) {
      CommandLine tool = ToolArguments.commandLine(options(name));
      tool.getCommandSpec().usageMessage().customSynopsis(usage(name));
      program.addSubcommand(name, tool);
    }
  }

  private static Object options(String name) {
    return switch (name) {
      case RESTORE -> RestoreRequest.options();
      case EXTRACT -> ExtractTool.options();
      case EXPORT_ETCD -> ExportEtcdTool.options();
      case "verify" -> new VerifyOptions();
      default -> new Options();
    };
  }

  private static String usage(String name) {
    return switch (name) {
      case RESTORE -> RestoreRequest.USAGE;
      case EXTRACT -> ExtractTool.USAGE;
      case EXPORT_ETCD -> ExportEtcdTool.USAGE;
      case "wal-dump" -> "kv-server wal-dump [--json] DIR";
      case "snapshot-dump" -> "kv-server snapshot-dump [--json] FILE";
      default -> "kv-server verify [--replay [--scratch-dir DIR]] [--json] DIR|FILE";
    };
  }
}
