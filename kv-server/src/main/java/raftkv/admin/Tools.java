package raftkv.admin;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.errors.Causes;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.os.LineFeeds;
import raftkv.storage.FileDisk;
import raftkv.storage.io.IoCause;
import raftkv.units.Durations;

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
        description = "where to keep downloads, and the large values of a replay")
    String scratch = temporary().toString();

    @Option(
        names = "--max-age",
        paramLabel = "DURATION",
        description = "for an archive, fail if its newest write is older than this, such as 1h")
    @Nullable String maxAge;

    @Option(
        names = ArchiveOptions.CLUSTER,
        paramLabel = "ID",
        description = "of an archive with several clusters, check only this one")
    @Nullable String cluster;
  }

  /** Whether the command line names a tool, instead of options of a node. */
  public static boolean isTool(String[] arguments) {
    return arguments.length > 0 && NAMES.contains(arguments[0]);
  }

  static Path temporary() {
    return Path.of(System.getProperty("java.io.tmpdir"));
  }

  /** Runs the tool without progress reports, signal handling or a node's configuration. */
  public static ExitCode run(String[] arguments, PrintStream out, PrintStream err) {
    return run(arguments, out, err, () -> 0, 0, task -> {}, Surroundings.NONE);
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
      Consumer<Runnable> atExit,
      Surroundings surroundings) {
    PrintStream out = LineFeeds.of(stdout);
    String name = arguments[0];
    List<String> rest = List.of(arguments).subList(1, arguments.length);
    if (rest.contains("--help") || rest.contains("-h")) {
      out.println(usage(name));
      if (List.of(RESTORE, EXTRACT, EXPORT_ETCD).contains(name)) {
        out.print(ToolArguments.help(options(name)));
      }
      return ExitCode.CLEAN;
    }
    try (Downloads downloads = new Downloads(surroundings.stores(), atExit)) {
      PrintStream err = LineFeeds.of(stderr);
      Consumer<String> notes = line -> err.println("kv-server " + name + ": " + line);
      Progress progress = new Progress(notes, nanoClock);
      Surroundings.Configuration node = surroundings.configuration();
      return switch (name) {
        case RESTORE ->
            new RestoreTool(out, err, FileDisk::open, progress, atExit, downloads, node)
                .run(rest, nowMillis);
        case EXTRACT -> new ExtractTool(out, err, progress, downloads).run(rest, nowMillis);
        case EXPORT_ETCD ->
            new ExportEtcdTool(out, err, progress, atExit, downloads).run(rest, nowMillis);
        default -> inspect(name, rest, out, notes, progress, downloads, nowMillis);
      };
    }
  }

  /** Runs a tool that only reads. */
  private static ExitCode inspect(
      String name,
      List<String> words,
      PrintStream out,
      Consumer<String> errors,
      Progress progress,
      Downloads downloads,
      long nowMillis) {
    String path = "";
    try {
      Options options = ToolArguments.parse((Options) options(name), words);
      path = ToolArguments.onePath(options.paths, "a path");
      Printer printer = new Printer(out, options.json ? Printer.Form.JSON : Printer.Form.TEXT);
      Tool tool =
          options instanceof VerifyOptions verify
              ? verifyTool(path, verify, downloads, progress, nowMillis)
              : dumpTool(name, Path.of(path), progress);
      return tool.run(printer, progress);
    } catch (ToolArguments.Wrong wrong) {
      errors.accept(path.isEmpty() ? "expected one path: " + usage(name) : Causes.message(wrong));
      return ExitCode.USAGE;
    } catch (Tool.WrongFile foreign) {
      errors.accept(Causes.message(foreign));
      return ExitCode.IDENTITY;
    } catch (IOException unreadable) {
      errors.accept(path + " cannot be read: " + IoCause.of(unreadable));
      return ExitCode.UNAVAILABLE;
    } catch (StorageFailure unopened) {
      errors.accept(Causes.message(unopened));
      return unopened.exitCode();
    } catch (InvalidPathException wrong) {
      errors.accept(Causes.message(wrong));
      return ExitCode.USAGE;
    }
  }

  private static Tool verifyTool(
      String word, VerifyOptions options, Downloads downloads, Progress progress, long nowMillis)
      throws IOException, ToolArguments.Wrong, Tool.WrongFile {
    Instant oldestWrite = null;
    if (options.maxAge != null) {
      Function<String, RuntimeException> error =
          why -> new StorageFailure(ExitCode.USAGE, "--max-age: " + why);
      Duration age = Durations.parse(options.maxAge, Durations.MAX_DAYS, error);
      oldestWrite = Instant.ofEpochMilli(nowMillis).minus(age);
    }
    Path scratch = Path.of(options.scratch);
    ArchiveOptions archive = new ArchiveOptions(null, 0, scratch, options.cluster, null);
    RestoreDrill drill = options.replay ? new RestoreDrill(scratch) : null;
    String archiveOption = VerifyTool.archiveOption(drill, oldestWrite);
    List<Downloads.Input> inputs =
        downloads.resolveAll(word, archive, oldestWrite != null, archiveOption, progress);
    Downloads.Input first = inputs.get(0);
    rejectForeign(first.path(), progress);
    if (!first.options().isArchive(first.path())) {
      first.options().rejectPoints(first.path());
    }
    return new VerifyTool(inputs, drill, oldestWrite);
  }

  private static Tool dumpTool(String name, Path path, Progress progress)
      throws IOException, Tool.WrongFile {
    rejectForeign(path, progress);
    return name.equals("wal-dump") ? new WalDumpTool(path) : new SnapshotDumpTool(path);
  }

  private static void rejectForeign(Path input, Progress progress)
      throws IOException, Tool.WrongFile {
    ForeignInput.reject(input, progress);
    if (EtcdSource.recognizes(input, progress)) {
      throw new Tool.WrongFile(
          progress.nameOf(input)
              + " was written by etcd: check it with 'etcdutl snapshot status', or import it with 'kv-server restore'");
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
      default ->
          "kv-server verify [--replay] [--max-age DURATION] [--from-cluster ID]"
              + " [--scratch-dir DIR] [--json] DIR|FILE|URL";
    };
  }
}
