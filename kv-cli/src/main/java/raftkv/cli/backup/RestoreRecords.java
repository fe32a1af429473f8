package raftkv.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;

/**
 * Reads the records that restores leave beside an archive and its off-site copy (ADR 124).
 *
 * @param copy null without an off-site copy
 */
record RestoreRecords(ArchiveWriter writer, @Nullable CopyTarget copy) {
  /** A record contains the result that {@code kv-server restore} has printed. */
  private static final Pattern INDEX =
      Pattern.compile("restored the state at index (\\d{1,18})\\b");

  /** The result is one line, after a time and a path. */
  private static final int MAX_BYTES = 16 << 10;

  /**
   * The restore that has created a cluster.
   *
   * @param index of the state that it has restored; null if that is unknown
   */
  record Restore(@Nullable Long index) {}

  /** Returns null unless the cluster was restored from the archive, or from its copy. */
  @Nullable Restore find(String clusterId) throws IOException {
    Path local = inDirectory(clusterId);
    if (local != null) {
      return new Restore(indexIn(local));
    }
    BucketUrl object = copy == null ? null : inBucket(copy, clusterId);
    return copy == null || object == null ? null : new Restore(indexIn(copy, object));
  }

  /** The name alone proves the restore, and a lifecycle rule may have made the text unreadable. */
  private @Nullable Long indexIn(CopyTarget from, BucketUrl object) throws IOException {
    Path scratch = writer.scratchPath("restore");
    try {
      return from.store().get(object, scratch, bytes -> {}) ? indexIn(scratch) : null;
    } catch (IOException unreadable) {
      return null;
    } finally {
      Files.deleteIfExists(scratch);
    }
  }

  private static @Nullable Long indexIn(Path record) {
    try (InputStream in = Files.newInputStream(record)) {
      Matcher index = INDEX.matcher(new String(in.readNBytes(MAX_BYTES), UTF_8));
      return index.find() ? Long.valueOf(index.group(1)) : null;
    } catch (IOException unreadable) {
      return null;
    }
  }

  private @Nullable Path inDirectory(String clusterId) throws IOException {
    Path records = writer.directory().resolve(FileName.RESTORES);
    if (!Files.isDirectory(records)) {
      return null;
    }
    try (Stream<Path> files = Files.list(records)) {
      return files
          .filter(file -> FileName.isRestoreOf(String.valueOf(file.getFileName()), clusterId))
          .findFirst()
          .orElse(null);
    }
  }

  private static @Nullable BucketUrl inBucket(CopyTarget copy, String clusterId)
      throws IOException {
    BucketUrl records = copy.url().child(FileName.RESTORES);
    List<String> names = new ArrayList<>();
    copy.store().list(records, "", "", item -> names.add(item.name()));
    names.removeIf(name -> !FileName.isRestoreOf(name, clusterId));
    return names.isEmpty() ? null : records.child(names.get(0));
  }
}
