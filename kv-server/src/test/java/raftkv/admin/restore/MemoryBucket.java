package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;

/** A bucket that records downloads, and refuses what a test tells it to. */
final class MemoryBucket implements ObjectStore {
  static final BucketUrl URL = new BucketUrl("backups", "kv");

  final NavigableMap<String, byte[]> objects = new TreeMap<>();

  /** The names that were asked for, including refused ones. */
  final List<String> downloads = new ArrayList<>();

  Predicate<String> isCold = name -> false;
  private final Map<String, Instant> stored = new HashMap<>();

  /** The server's clock. */
  Instant uploadTime = Instant.EPOCH;

  /** A listing of the log that starts before this name is empty, as on SeaweedFS. */
  String endOfMarkers = "";

  int maxSegments = Integer.MAX_VALUE;

  boolean isReadOnly;
  boolean isDown;

  /** Uploads an archive, as its archiver would. */
  void copy(Path archive, Object clusterId) throws IOException {
    try (Stream<Path> files = Files.list(archive)) {
      for (Path file : files.toList()) {
        FileName name = FileName.parse(String.valueOf(file.getFileName()));
        if (name != null) {
          put(URL.child(clusterId).child(name), file);
        }
      }
    }
  }

  private static void refuseIf(boolean isRefused, String reason) throws IOException {
    if (isRefused) {
      throw new IOException(reason);
    }
  }

  @Override
  public void list(BucketUrl directory, String prefix, String after, Visitor visitor)
      throws IOException {
    refuseIf(isDown, "the bucket is down");
    String start = directory.keyPrefix();
    Set<Item> items = new LinkedHashSet<>();
    objects
        .subMap(start + prefix, start + prefix + "~")
        .forEach((key, bytes) -> {
          String name = key.substring(start.length()).replaceFirst("/.*", "/");
          if (name.compareTo(after) > 0) {
            Instant time = stored.getOrDefault(key, Instant.EPOCH);
            items.add(
                name.endsWith("/") ? new Item(name, 0) : new Item(name, bytes.length, false, time));
          }
        });
    if (prefix.equals("log-") && after.compareTo(endOfMarkers) < 0) {
      return;
    }
    for (Item item : items.stream().limit(prefix.equals("log-") ? maxSegments : 1_000).toList()) {
      if (!visitor.visit(item)) {
        return;
      }
    }
  }

  @Override
  public void put(BucketUrl object, byte[] bytes) throws IOException {
    refuseIf(isReadOnly, "access denied");
    objects.put(object.key(), bytes);
    stored.put(object.key(), uploadTime);
  }

  @Override
  public void put(BucketUrl object, Path file) throws IOException {
    put(object, Files.readAllBytes(file));
  }

  @Override
  public boolean holds(BucketUrl object, Path file) throws IOException {
    return Arrays.equals(objects.get(object.key()), Files.readAllBytes(file));
  }

  @Override
  public boolean get(BucketUrl object, Path file, LongConsumer progress) throws IOException {
    downloads.add(object.name());
    refuseIf(isCold.test(object.name()), object + " is in cold storage");
    byte[] bytes = objects.get(object.key());
    if (bytes != null) {
      Files.setLastModifiedTime(Files.write(file, bytes), FileTime.from(uploadTime));
    }
    return bytes != null;
  }

  @Override
  public byte[] head(BucketUrl object, int length) {
    byte[] bytes = objects.get(object.key());
    return bytes == null || isCold.test(object.name())
        ? new byte[0]
        : Arrays.copyOf(bytes, Math.min(length, bytes.length));
  }

  @Override
  public void delete(BucketUrl object) {
    objects.remove(object.key());
  }
}
