package raftkv.bucket;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import raftkv.archive.Base;
import raftkv.archive.FileName;

/**
 * A file or object that {@code kv-cli backup} has named by the time. That time is the client's, so
 * the log index in its header orders it.
 *
 * @param index of the backup stored before it, if its own cannot be read
 */
public record SingleBackup(ObjectStore.Item item, long index, boolean isRead) {
  /** The default timeout of a backup. */
  private static final Duration MAX_TRANSFER = Duration.ofHours(1);

  /** Reads the first {@link Base#HEADER_BYTES} of a backup. */
  public interface Headers {
    byte[] read(String name) throws IOException;
  }

  /**
   * Returns the backups among these items, in the order in which they were stored.
   *
   * @param maxHeaders how many of the last ones are read
   * @param known an earlier result, whose headers are not read again
   */
  public static List<SingleBackup> of(
      List<ObjectStore.Item> items, Headers headers, int maxHeaders, List<SingleBackup> known)
      throws IOException {
    List<ObjectStore.Item> stored =
        items.stream()
            .filter(item -> FileName.isDatedBackup(item.name()))
            .sorted(
                Comparator.comparing(ObjectStore.Item::stored)
                    .thenComparing(ObjectStore.Item::name))
            .toList();
    if (stored.equals(known.stream().map(SingleBackup::item).toList())) {
      return known;
    }
    List<SingleBackup> backups = new ArrayList<>();
    long index = 0;
    for (ObjectStore.Item item : stored) {
      boolean reads = !item.isCold() && stored.size() - backups.size() <= maxHeaders;
      long own = reads ? Base.indexIn(headers.read(item.name())) : 0;
      index = own == 0 ? index : own;
      backups.add(new SingleBackup(item, index, own != 0));
    }
    return List.copyOf(backups);
  }

  /** The same for a cluster's directory in a bucket. */
  public static List<SingleBackup> list(
      ObjectStore store, BucketUrl directory, int maxHeaders, List<SingleBackup> known)
      throws IOException {
    List<ObjectStore.Item> items = new ArrayList<>();
    store.list(directory, "kv-backup-", "", items::add);
    return of(
        items, name -> store.head(directory.child(name), Base.HEADER_BYTES), maxHeaders, known);
  }

  /** From the oldest data to the newest. */
  public static List<SingleBackup> byIndex(List<SingleBackup> backups) {
    return backups.stream().sorted(Comparator.comparingLong(SingleBackup::index)).toList();
  }

  public String name() {
    return item.name();
  }

  /** Uses the upload time. An earlier time in the name counts for up to one hour. */
  boolean beganAfter(Instant time) {
    return item.stored().isAfter(time)
        && (item.stored().minus(MAX_TRANSFER).isAfter(time)
            || name().compareTo(FileName.datedBackup(time)) > 0);
  }

  /**
   * Whether only the names show that this one is later, as in a bucket that was copied. A name from
   * the future shows nothing.
   */
  boolean isNamedAfter(SingleBackup other) {
    return name().compareTo(other.name()) > 0
        && name().compareTo(FileName.datedBackup(item.stored().plusSeconds(60))) < 0
        && other.item.stored().isBefore(item.stored().plus(MAX_TRANSFER));
  }
}
