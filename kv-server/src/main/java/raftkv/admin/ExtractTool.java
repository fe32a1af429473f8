package raftkv.admin;

import static raftkv.admin.ToolArguments.check;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.export.ExportFormat;
import raftkv.raft.Bytes;
import raftkv.state.image.KvStateReader;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.ValueKind;
import raftkv.values.ValueHandle;

/**
 * {@code extract SOURCE --prefix P}: writes keys of a backup or an archive as {@code kv-cli export}
 * does. A key with a lease gets only its mark, because loading it would make it permanent.
 */
final class ExtractTool {
  static final String USAGE = "kv-server extract FILE|ARCHIVE|URL --prefix PREFIX > OUTPUT";

  private static final int LISTED_LEASED_KEYS = 20;

  private final PrintStream out;
  private final PrintStream err;
  private final Progress progress;
  private final Downloads downloads;
  private final StringBuilder leasedKeys = new StringBuilder();
  private long leased;
  private long written;

  @Command(sortOptions = false)
  private static final class Options {
    @Parameters(
        paramLabel = "FILE|ARCHIVE|URL",
        hideParamSyntax = true,
        description =
            "a backup, an archive from 'kv-cli backup --follow', or the s3:// URL of a copy")
    List<String> sources = new ArrayList<>();

    @Option(
        names = "--prefix",
        paramLabel = "PREFIX",
        description = "the keys to write, for 'kv-cli revert --from' or 'kv-cli load'; '' for all")
    @Nullable String prefix;

    @Mixin ArchiveOptions.Words archive = new ArchiveOptions.Words();
  }

  ExtractTool(PrintStream out, PrintStream err, Progress progress, Downloads downloads) {
    this.downloads = downloads;
    this.out = out;
    this.err = err;
    this.progress = progress;
  }

  static Object options() {
    return new Options();
  }

  ExitCode run(List<String> arguments, long nowMillis) {
    return Tools.reporting(
        this::note, USAGE, () -> run(ToolArguments.parse(new Options(), arguments), nowMillis));
  }

  private ExitCode run(Options options, long nowMillis) throws IOException, ToolArguments.Wrong {
    // Written first: whatever fails, a reader sees an export without its end.
    println(ExportFormat.BEGIN);
    String word = ToolArguments.onePath(options.sources, "FILE or ARCHIVE");
    String prefix = options.prefix;
    if (prefix == null) {
      throw new ToolArguments.Wrong("--prefix is required");
    }
    byte[] begin = prefix.getBytes(StandardCharsets.UTF_8);
    KeyRange keys = KeyRange.prefix(Bytes.wrap(begin));
    println(ExportFormat.mark(ExportFormat.PREFIX, begin));
    Downloads.Input input =
        downloads.resolve(word, options.archive.parse(0, nowMillis), Tools.temporary(), progress);
    Path source = input.path();
    ArchiveOptions archive = input.options();
    ForeignInput.reject(source, progress);
    long index =
        archive.isArchive(source)
            ? fromArchive(source, archive, keys)
            : fromBackup(source, archive, keys);
    println(ExportFormat.END);
    note(written + " entries extracted, as of index " + index);
    if (leased > 0) {
      long unlisted = leased - LISTED_LEASED_KEYS;
      note(
          ("warning: left out " + leased + " keys with a lease or TTL:" + leasedKeys)
              + (unlisted > 0 ? "\n  and " + unlisted + " more" : ""));
    }
    return ExitCode.CLEAN;
  }

  /** Streams the file, and holds only one entry in memory. */
  private long fromBackup(Path file, ArchiveOptions options, KeyRange keys)
      throws IOException, ToolArguments.Wrong {
    options.rejectPoints(file);
    check(
        !Files.isDirectory(file) && !EtcdSource.recognizes(file, progress),
        progress.nameOf(file)
            + " is neither a backup nor an archive: restore it, and use 'kv-cli export'");
    KvStateReader reader =
        KvStateReader.reporting(
            entry -> {
              if (keys.contains(entry.keyArray()) && isPermanent(entry)) {
                write(entry, entry.valueArray());
              }
            });
    return BackupSource.verify(file, progress, reader).file().meta().lastIncluded().index();
  }

  private long fromArchive(Path directory, ArchiveOptions options, KeyRange keys)
      throws IOException {
    RestorePoint point = RestorePoint.choose(directory, options, false, progress, this::note);
    long index = point.target();
    Path scratch = options.scratchOr(Tools.temporary());
    try (ArchiveReplay replay =
        ArchiveReplay.run(point.chainFor(index), index, index, scratch, progress)) {
      point.report(replay, this::note);
      progress.begin("writing keys", 0);
      replay.takeState().entries().scan(keys, false, entry -> write(entry, replay));
    }
    return index;
  }

  private boolean write(KvEntry entry, ArchiveReplay replay) {
    if (isPermanent(entry)) {
      ValueHandle handle = entry.handle();
      write(entry, handle == null ? entry.valueArray() : replay.valueOf(handle));
      progress.advance(entry.sizeBytes());
    }
    return true;
  }

  private boolean isPermanent(KvEntry entry) {
    if (entry.lease() == KvEntry.NO_LEASE) {
      return true;
    }
    println(ExportFormat.mark(ExportFormat.LEASED, entry.keyArray()));
    if (++leased <= LISTED_LEASED_KEYS) {
      leasedKeys.append("\n  ").append(ExportFormat.key(entry.keyArray()));
    }
    return false;
  }

  private void write(KvEntry entry, byte[] value) {
    boolean isText = entry.valueKind() == ValueKind.TEXT;
    println(ExportFormat.key(entry.keyArray()) + '\t' + ExportFormat.value(value, isText));
    written++;
  }

  /** Writes UTF-8 in any locale. */
  private void println(String line) {
    out.writeBytes((line + '\n').getBytes(StandardCharsets.UTF_8));
    if (out.checkError()) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, "cannot write the output; it is incomplete");
    }
  }

  private void note(String line) {
    err.println("kv-server extract: " + line);
  }
}
