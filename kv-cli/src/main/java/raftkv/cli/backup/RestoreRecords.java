package raftkv.cli.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;

/**
 * Reads the records that restores leave beside an archive and its off-site copy (ADR 124).
 *
 * @param copy null without an off-site copy
 */
record RestoreRecords(Path directory, @Nullable CopyTarget copy) {
  /** Whether a restore from the archive, or from its copy, has created the cluster. */
  boolean hasRestored(String clusterId) throws IOException {
    return inDirectory(clusterId) != null || (copy != null && inBucket(copy, clusterId) != null);
  }

  private @Nullable Path inDirectory(String clusterId) throws IOException {
    Path records = directory.resolve(FileName.RESTORES);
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
