package raftkv.bucket;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import raftkv.archive.Base;
import raftkv.archive.FileName;

/**
 * A file or object that {@code kv-cli backup} has named by the time. That time is the client's, so
 * the log index in its header orders it.
 *
 * @param index of the backup stored before it, if its own cannot be read
 */
public record SingleBackup(ObjectStore.Item item, long index, boolean isRead) {
  private static final String PREFIX = "kv-backup-";

  /** The default timeout of a backup. */
  private static final Duration MAX_TRANSFER = Duration.ofHours(1);

  /** Reads the first {@link Base#HEADER_BYTES} of a backup. */
  public interface Headers {
    byte[] read(String name) throws IOException;
  }

  private interface AllHeaders {
    List<byte[]> read(List<String> names) throws IOException;
  }

  /**
   * Returns the backups among these items, in the order in which they were first stored.
   *
   * @param maxHeaders how many of the last ones are read
   * @param known an earlier result, whose headers are not read again
   */
  public static List<SingleBackup> of(
      List<ObjectStore.Item> items, Headers headers, int maxHeaders, List<SingleBackup> known)
      throws IOException {
    AllHeaders oneByOne =
        names -> {
          List<byte[]> read = new ArrayList<>();
          for (String name : names) {
            read.add(headers.read(name));
          }
          return read;
        };
    return read(items, oneByOne, maxHeaders, known);
  }

  private static List<SingleBackup> read(
      List<ObjectStore.Item> items, AllHeaders headers, int maxHeaders, List<SingleBackup> known)
      throws IOException {
    List<ObjectStore.Item> dated =
        items.stream().filter(item -> FileName.isDatedBackup(item.name())).toList();
    List<ObjectStore.Item> stored = byUpload(withoutCopyTimes(byUpload(dated)));
    if (stored.equals(known.stream().map(SingleBackup::item).toList())) {
      return known;
    }
    List<String> readable =
        stored.stream()
            .skip(Math.max(0, stored.size() - maxHeaders))
            .filter(item -> !item.isCold())
            .map(ObjectStore.Item::name)
            .toList();
    Map<String, Long> indexes = new HashMap<>();
    Iterator<byte[]> read = headers.read(readable).iterator();
    readable.forEach(name -> indexes.put(name, Base.indexIn(read.next())));
    List<SingleBackup> backups = new ArrayList<>();
    long index = 0;
    for (ObjectStore.Item item : stored) {
      long own = indexes.getOrDefault(item.name(), 0L);
      index = own == 0 ? index : own;
      backups.add(new SingleBackup(item, index, own != 0));
    }
    return List.copyOf(backups);
  }

  private static List<ObjectStore.Item> byUpload(List<ObjectStore.Item> items) {
    return items.stream()
        .sorted(
            Comparator.comparing(ObjectStore.Item::stored).thenComparing(ObjectStore.Item::name))
        .toList();
  }

  /** The upload time of a copy says nothing about its data, so the time in its name replaces it. */
  private static List<ObjectStore.Item> withoutCopyTimes(List<ObjectStore.Item> byUpload) {
    List<ObjectStore.Item> items = new ArrayList<>();
    for (int i = 0; i < byUpload.size(); i++) {
      ObjectStore.Item item = byUpload.get(i);
      boolean isCopy =
          (i > 0 && areCopies(byUpload.get(i - 1), item))
              || (i + 1 < byUpload.size() && areCopies(item, byUpload.get(i + 1)));
      items.add(
          isCopy
              ? new ObjectStore.Item(item.name(), item.sizeBytes(), item.isCold(), named(item))
              : item);
    }
    return items;
  }

  /**
   * Copies arrive late, and much faster than they were taken. Backups from a clock that is behind
   * also look late, but arrive at the pace of their names.
   */
  private static boolean areCopies(ObjectStore.Item first, ObjectStore.Item next) {
    Duration betweenNames = Duration.between(named(first), named(next)).abs();
    Duration betweenUploads = Duration.between(first.stored(), next.stored());
    return Stream.of(first, next).allMatch(it -> it.stored().isAfter(named(it).plus(MAX_TRANSFER)))
        && betweenUploads.compareTo(MAX_TRANSFER) < 0
        && betweenNames.compareTo(betweenUploads.multipliedBy(2).plusSeconds(30)) > 0;
  }

  private static Instant named(ObjectStore.Item item) {
    return Objects.requireNonNullElse(FileName.timeOfBackup(item.name()), item.stored());
  }

  /** The backups in a local directory. */
  public static List<SingleBackup> in(Path directory) throws IOException {
    List<ObjectStore.Item> items = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, PREFIX + "*.snap")) {
      for (Path file : files) {
        if (Files.isRegularFile(file)) {
          Instant stored = Files.getLastModifiedTime(file).toInstant();
          items.add(new ObjectStore.Item(String.valueOf(file.getFileName()), 0, false, stored));
        }
      }
    }
    return of(items, name -> headerOf(directory.resolve(name)), items.size(), List.of());
  }

  /** The first bytes of a local backup; none if it is unreadable. */
  public static byte[] headerOf(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes(Base.HEADER_BYTES);
    } catch (IOException unreadable) {
      return new byte[0];
    }
  }

  /** The backups in a cluster's directory in a bucket. */
  public static List<SingleBackup> list(
      ObjectStore store, BucketUrl directory, int maxHeaders, List<SingleBackup> known)
      throws IOException {
    List<ObjectStore.Item> items = new ArrayList<>();
    store.list(directory, PREFIX, "", items::add);
    AllHeaders headers =
        names -> store.heads(names.stream().map(directory::child).toList(), Base.HEADER_BYTES);
    return read(items, headers, maxHeaders, known);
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
        && (!isRead || !endedLongBefore(other.item.stored()));
  }

  /** Whether an object that was stored at this time cannot have been in flight beside this one. */
  boolean endedLongBefore(Instant time) {
    return !time.isBefore(item.stored().plus(MAX_TRANSFER));
  }
}
