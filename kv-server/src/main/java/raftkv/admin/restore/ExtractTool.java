package raftkv.admin.restore;

import static raftkv.command.UsageException.check;

import java.io.IOException;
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
import raftkv.command.CommandTree;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.command.Tool;
import raftkv.command.UsageException;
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
public final class ExtractTool {
  private static final int LISTED_LEASED_KEYS = 20;

  private final Invocation call;
  private final Progress progress;
  private final StringBuilder leasedKeys = new StringBuilder();
  private long leased;
  private long written;

  /** The arguments, as typed. */
  @Command(
      name = "extract",
      header = "Writes the keys under a prefix of a backup or an archive to stdout, as text.%n",
      customSynopsis = {"  kv-server extract FILE|ARCHIVE|URL --prefix PREFIX > OUTPUT", ""})
  public static final class Options implements Tool {
    @Parameters(
        paramLabel = "FILE|ARCHIVE|URL",
        hideParamSyntax = true,
        description =
            "A backup, an archive from 'kv-cli backup --follow', or the s3:// URL of a copy.")
    List<String> sources = new ArrayList<>();

    @Option(
        names = "--prefix",
        paramLabel = "PREFIX",
        description = "The keys to write, for 'kv-cli revert --from' or 'kv-cli load'; '' for all.")
    @Nullable String prefix;

    @Mixin ArchiveOptions.Words archive = new ArchiveOptions.Words();

    @Override
    public ExitCode run(Invocation call) throws IOException {
      try (Downloads downloads = new Downloads(call)) {
        return new ExtractTool(call).run(this, downloads);
      }
    }
  }

  private ExtractTool(Invocation call) {
    this.call = call;
    this.progress = call.progress();
  }

  private ExitCode run(Options options, Downloads downloads) throws IOException {
    // Written first: whatever fails, a reader sees an export without its end.
    println(ExportFormat.BEGIN);
    String word = CommandTree.onePath(options.sources, call.command());
    String prefix = options.prefix;
    if (prefix == null) {
      throw new UsageException("--prefix is required");
    }
    byte[] begin = prefix.getBytes(StandardCharsets.UTF_8);
    KeyRange keys = KeyRange.prefix(Bytes.wrap(begin));
    println(ExportFormat.mark(ExportFormat.PREFIX, begin));
    Downloads.Input input =
        downloads.resolve(
            word, options.archive.parse(0, call.nowMillis()), ArchiveOptions.temporary());
    Path source = input.path();
    ArchiveOptions archive = input.options();
    ForeignInput.reject(source, progress);
    long index =
        archive.isArchive(source)
            ? fromArchive(source, archive, keys)
            : fromBackup(source, archive, keys);
    println(ExportFormat.END);
    call.note(written + " entries extracted, as of index " + index);
    if (leased > 0) {
      long unlisted = leased - LISTED_LEASED_KEYS;
      call.note(
          ("warning: left out " + leased + " keys with a lease or TTL:" + leasedKeys)
              + (unlisted > 0 ? "\n  and " + unlisted + " more" : ""));
    }
    return ExitCode.CLEAN;
  }

  /** Streams the file, and holds only one entry in memory. */
  private long fromBackup(Path file, ArchiveOptions options, KeyRange keys) throws IOException {
    options.rejectPoints(file);
    check(
        !Files.isDirectory(file) && !EtcdSource.recognizes(file, progress),
        progress.nameOf(file)
            + " is neither a backup nor an archive: restore it, and use 'kv-cli export'");
    KvStateReader reader =
        KvStateReader.reporting(entry -> {
          if (keys.contains(entry.keyArray()) && isPermanent(entry)) {
            write(entry, entry.valueArray());
          }
        });
    return BackupSource.verify(file, progress, reader).file().meta().lastIncluded().index();
  }

  private long fromArchive(Path directory, ArchiveOptions options, KeyRange keys)
      throws IOException {
    RestorePoint point = RestorePoint.choose(directory, options, false, progress, call::note);
    long index = point.target();
    Path scratch = options.scratchOr(ArchiveOptions.temporary());
    try (ArchiveReplay replay =
        ArchiveReplay.run(point.chainFor(index), index, index, scratch, progress)) {
      point.report(replay, call::note);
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
    StringBuilder line = new StringBuilder();
    String key = ExportFormat.key(entry.keyArray());
    // kv-cli would refuse the line as a comment.
    if (key.startsWith("#") || key.startsWith(";") || key.startsWith("//")) {
      ExportFormat.appendByte(line, (byte) key.charAt(0));
      key = key.substring(1);
    }
    println(line + key + '\t' + ExportFormat.value(value, isText));
    written++;
  }

  /** Writes UTF-8 in any locale. */
  private void println(String line) {
    call.out().writeBytes((line + '\n').getBytes(StandardCharsets.UTF_8));
    if (call.out().checkError()) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, "cannot write the output; it is incomplete");
    }
  }
}
