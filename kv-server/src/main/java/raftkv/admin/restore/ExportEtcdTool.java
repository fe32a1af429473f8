package raftkv.admin.restore;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.admin.etcd.EtcdExport;
import raftkv.command.CommandTree;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.command.Tool;
import raftkv.command.UsageException;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.state.image.KvCapture;
import raftkv.state.image.ModelCapture;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.Shortages;

/**
 * {@code export-etcd SOURCE --output FILE}: writes the state of a backup, an archive or a data
 * directory as a snapshot for {@code etcdutl snapshot restore}.
 */
public final class ExportEtcdTool {
  private static final String LOCK_FILE = "lock";

  private final Invocation call;
  private final Progress progress;

  /** The arguments, as typed. */
  @Command(
      name = "export-etcd",
      header = "Converts a backup, an archive or a data directory into a snapshot for etcd.%n",
      customSynopsis = {"  kv-server export-etcd SOURCE --output FILE", ""})
  public static final class Options implements Tool {
    @Parameters(
        paramLabel = "SOURCE",
        hideParamSyntax = true,
        description =
            "A backup, an archive from 'kv-cli backup --follow', the s3:// URL of a copy, or the"
                + " data directory of a stopped node.")
    List<String> sources = new ArrayList<>();

    @Option(
        names = "--output",
        paramLabel = "FILE",
        description = "The snapshot to create, for 'etcdutl snapshot restore'; it must not exist.")
    String output = "";

    @Mixin ArchiveOptions.Words archive = new ArchiveOptions.Words();

    @Override
    public ExitCode run(Invocation call) throws IOException {
      try (Downloads downloads = new Downloads(call)) {
        return new ExportEtcdTool(call).run(this, downloads);
      }
    }
  }

  private ExportEtcdTool(Invocation call) {
    this.call = call;
    this.progress = call.progress();
  }

  private ExitCode run(Options options, Downloads downloads) throws IOException {
    String word = CommandTree.onePath(options.sources, call.command());
    UsageException.check(!options.output.isBlank(), "--output is required");
    Path path = Path.of(options.output);
    ArchiveOptions archive = options.archive.parse(0, call.nowMillis());
    try (OutputFile output = new OutputFile(path)) {
      call.atExit().accept(() -> interrupt(output));
      Downloads.Input input = downloads.resolve(word, archive, output.directory());
      try (RestoreSource source = read(input.path(), input.options(), output.directory())) {
        progress.begin("sorting keys", 0);
        KvCapture state = source.takeState();
        EtcdExport export = new EtcdExport(state, source.auth(), newestRevision(source, state));
        write(export, source, output, path);
        export.warn(Files.size(path), call::note);
        call.note("the history, sessions and limits are not exported, and TTLs start again");
        String result = "exported the state at index " + state.index() + " to " + path;
        call.out().println(result + ": " + export.summary());
      }
    }
    return ExitCode.CLEAN;
  }

  private RestoreSource read(Path input, ArchiveOptions options, Path defaultScratch)
      throws IOException {
    ForeignInput.reject(input, progress);
    if (EtcdSource.recognizes(input, progress)) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          progress.nameOf(input) + " is already an etcd snapshot: give it to etcdutl as it is");
    }
    if (options.isArchive(input)) {
      RestorePoint point = RestorePoint.choose(input, options, true, progress, call::note);
      Path scratch = options.scratchOr(defaultScratch);
      RestoreSource archive = ArchiveSource.read(point, true, scratch, progress, call::note);
      archive.report().forEach(call::note);
      return archive;
    }
    options.rejectPoints(input);
    if (!Files.isDirectory(input)) {
      return BackupSource.read(input, progress);
    }
    if (isInUse(input)) {
      throw new StorageFailure(
          ExitCode.IDENTITY, input + " is in use: stop its node, or export a backup instead");
    }
    // Entries that a node does not know to be committed can include acknowledged writes.
    RestoreSource node = DirectorySource.read(input, true, false, progress, call::note);
    call.note(
        ("the node's log ends at term " + node.last().term() + ", index " + node.last().index())
            + "; of several nodes, export the one with the highest term, then index");
    return node;
  }

  /**
   * Whether a node holds the directory's lock, and so may acknowledge writes that the export would
   * miss. A shared lock needs no write access. A copy may have no lock file.
   */
  private static boolean isInUse(Path directory) {
    try (FileChannel file = FileChannel.open(directory.resolve(LOCK_FILE))) {
      return file.tryLock(0, Long.MAX_VALUE, true) == null;
    } catch (OverlappingFileLockException heldByThisProcess) {
      return true;
    } catch (IOException cannotTell) {
      return false;
    }
  }

  /**
   * Going back in an archive counts as a change after its end, so that no revision is issued twice,
   * and clients that have seen the end list the keys again.
   */
  private static long newestRevision(RestoreSource source, KvCapture state) {
    if (source.endIndex() > state.index()) {
      return source.endIndex() + 1;
    }
    ModelCapture model = state.model();
    return model == null ? state.index() : model.history().newest();
  }

  private void write(EtcdExport export, RestoreSource source, OutputFile output, Path path) {
    try {
      FileChannel file = output.create(export.estimatedBytes());
      export.write(
          file, target -> source.copyValues(target, progress), progress::begin, progress::advance);
      output.complete(file);
    } catch (IOException failure) {
      throw new StorageFailure(
          Shortages.of(failure) == null ? ExitCode.WRITE_FAILED : ExitCode.UNAVAILABLE,
          "cannot write " + path + ": " + IoCause.of(failure),
          failure);
    }
  }

  private void interrupt(OutputFile output) {
    if (output.abandon()) {
      call.note(OutputFile.INTERRUPTED);
    }
  }
}
