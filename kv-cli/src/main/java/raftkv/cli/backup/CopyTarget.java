package raftkv.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;
import raftkv.bucket.SingleBackup;
import raftkv.cli.common.options.RootCommand;

/** What {@code --copy-to} names. Each cluster has a directory of its own there. */
public record CopyTarget(BucketUrl url, ObjectStore store) {
  /** Tells this copy from another archiver's in the cluster's status, without showing the URL. */
  long id() {
    return idOf(url);
  }

  /** The same URL on another server is another place. */
  long idOf(BucketUrl place) {
    byte[] name = (store.endpoint() + " " + place).getBytes(UTF_8);
    return UUID.nameUUIDFromBytes(name).getMostSignificantBits();
  }

  BucketUrl directoryOf(String clusterId) {
    return url.child(clusterId);
  }

  /**
   * Uploads a single backup, and only then deletes the cluster's oldest ones.
   *
   * @param keep how many stay; null for all
   */
  void putBackup(
      Path file, String clusterId, Instant time, @Nullable Integer keep, RootCommand root)
      throws IOException {
    BucketUrl directory = directoryOf(clusterId);
    String name = FileName.datedBackup(time);
    BackupTransfer.upload(file, store, directory.child(name), root);
    root.note("copied to " + directory.child(name));
    if (keep == null) {
      return;
    }
    boolean isListed = true;
    try {
      List<SingleBackup> all = SingleBackup.list(store, directory, Integer.MAX_VALUE, List.of());
      isListed = all.stream().anyMatch(backup -> backup.name().equals(name));
      for (String old : DatedBackups.expired(all, name, keep, root::note)) {
        store.delete(directory.child(old));
      }
    } catch (IOException refused) {
      root.note("warning: older backups stay in the bucket: " + refused.getMessage());
    }
    if (!isListed) {
      throw new IOException(
          "the bucket does not list it, so a restore would not find it: remove its delete markers");
    }
  }
}
