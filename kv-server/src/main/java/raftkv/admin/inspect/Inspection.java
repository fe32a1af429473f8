package raftkv.admin.inspect;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.admin.restore.EtcdSource;
import raftkv.admin.restore.ForeignInput;
import raftkv.command.CommandTree;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.command.Tool;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;

/** A tool that prints what it finds at one path. The first fault decides its exit code. */
abstract class Inspection implements Tool {
  @Parameters(hidden = true, paramLabel = "a path")
  List<String> paths = new ArrayList<>();

  @Option(names = "--json", description = "Print one JSON object per line.")
  boolean json;

  abstract void inspect(String path, Printer printer, Invocation call) throws IOException;

  @Override
  public final ExitCode run(Invocation call) {
    String path = CommandTree.onePath(paths, call.command());
    Printer printer = new Printer(call.out(), json ? Printer.Form.JSON : Printer.Form.TEXT);
    try {
      inspect(path, printer, call);
      return printer.exitCode();
    } catch (IOException unreadable) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, path + " cannot be read: " + call.progress().describe(unreadable));
    }
  }

  /** Throws if the path does not exist, or is known to hold something else than our data. */
  static void rejectForeign(Path input, Progress progress) throws IOException {
    ForeignInput.reject(input, progress);
    if (EtcdSource.recognizes(input, progress)) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          (progress.nameOf(input) + " was written by etcd: check it with 'etcdutl snapshot")
              + " status', or import it with 'kv-server restore'");
    }
  }
}
