package raftkv.e2e.archive;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;

/**
 * A bucket in memory, for virtual time. It fails on demand, and counts requests as S3 would. With a
 * {@link #server}, every change goes there too, and all responses come from there.
 */
final class ModelBucket implements ObjectStore {
  static final BucketUrl URL = new BucketUrl("backups", "kv/prod");

  private static final int PAGE = 1_000;

  final NavigableMap<String, byte[]> objects = new TreeMap<>();
  final Set<String> cold = new HashSet<>();
  final List<String> downloads = new ArrayList<>();

  private final Map<String, Instant> stored = new HashMap<>();
  private final LongSupplier millis;

  @Nullable ObjectStore server;

  /** Runs before each listing. It may let time pass. */
  Runnable listing = () -> {};

  /** The prefix that the archiver copies to. */
  BucketUrl url = URL;

  Supplier<Fault> faults = () -> Fault.NONE;

  /** Runs before an upload takes effect. It may let time pass, and report parts. */
  Consumer<LongConsumer> transfer = parts -> {};

  String endpoint = "";
  Runnable afterDeletion = () -> {};
  boolean allowsDeletion = true;
  boolean allowsWrites = true;
  long requests;
  long uploads;

  enum Fault {
    NONE,
    REFUSED,
    /** The request takes effect. */
    RESPONSE_LOST,
    /** The request takes effect, and the archiver dies. */
    KILL
  }

  /** An error, so that the product does not catch it. */
  static final class Kill extends Error {
    private static final long serialVersionUID = 1L;
  }

  private interface Effect {
    void run() throws IOException;
  }

  ModelBucket(LongSupplier millis) {
    this.millis = millis;
  }

  private void request(boolean isAllowed, Effect effect) throws IOException {
    requests++;
    Fault fault = faults.get();
    if (fault == Fault.REFUSED || !isAllowed) {
      throw new IOException("the bucket refuses");
    }
    effect.run();
    if (fault == Fault.KILL) {
      throw new Kill();
    } else if (fault == Fault.RESPONSE_LOST) {
      throw new IOException("the response is lost");
    }
  }

  @Override
  public void list(BucketUrl directory, String prefix, String after, Visitor visitor)
      throws IOException {
    String start = directory.keyPrefix();
    String key = start + (after.compareTo(prefix) > 0 ? after : prefix);
    listing.run();
    request(true, () -> {});
    if (server != null) {
      server.list(
          directory,
          prefix,
          after,
          item ->
              visitor.visit(
                  new Item(
                      item.name(),
                      item.sizeBytes(),
                      cold.contains(start + item.name()),
                      item.stored())));
      return;
    }
    for (int count = 1; ; count++) {
      Map.Entry<String, byte[]> next = objects.higherEntry(key);
      if (next == null || !next.getKey().startsWith(start + prefix)) {
        return;
      }
      int slash = next.getKey().indexOf('/', start.length());
      key = slash < 0 ? next.getKey() : next.getKey().substring(0, slash + 1);
      String name = key.substring(start.length());
      Instant time = stored.getOrDefault(key, Instant.EPOCH);
      if (!visitor.visit(new Item(name, next.getValue().length, cold.contains(key), time))) {
        return;
      }
      key += slash < 0 ? "" : "~";
      if (count % PAGE == 0) {
        request(true, () -> {});
      }
    }
  }

  @Override
  public void put(BucketUrl object, byte[] bytes) throws IOException {
    upload(object, bytes, sent -> {});
  }

  private void upload(BucketUrl object, byte[] bytes, LongConsumer progress) throws IOException {
    uploads++;
    transfer.accept(progress);
    request(
        allowsWrites,
        () -> {
          cold.remove(object.key());
          objects.put(object.key(), bytes);
          stored.put(object.key(), Instant.ofEpochMilli(millis.getAsLong()));
          if (server != null) {
            server.put(object, bytes);
          }
        });
  }

  @Override
  public void put(BucketUrl object, Path file) throws IOException {
    put(object, Files.readAllBytes(file));
  }

  @Override
  public void put(BucketUrl object, Path file, LongConsumer progress) throws IOException {
    upload(object, Files.readAllBytes(file), progress);
  }

  @Override
  public String endpoint() {
    return endpoint;
  }

  @Override
  public boolean holds(BucketUrl object, Path file) throws IOException {
    request(true, () -> {});
    return server != null
        ? server.holds(object, file)
        : Arrays.equals(objects.get(object.key()), Files.readAllBytes(file));
  }

  @Override
  public boolean get(BucketUrl object, Path file, LongConsumer progress) throws IOException {
    request(!cold.contains(object.key()), () -> downloads.add(object.name()));
    if (server != null) {
      return server.get(object, file, progress);
    }
    byte[] bytes = objects.get(object.key());
    if (bytes != null) {
      Files.write(file, bytes);
    }
    return bytes != null;
  }

  @Override
  public byte[] head(BucketUrl object, int length) throws IOException {
    request(true, () -> {});
    byte[] bytes = objects.get(object.key());
    if (bytes == null || cold.contains(object.key())) {
      return new byte[0];
    }
    return server != null ? server.head(object, length) : Arrays.copyOf(bytes, length);
  }

  @Override
  public void delete(BucketUrl object) throws IOException {
    request(
        allowsDeletion,
        () -> {
          expire(object.key());
          afterDeletion.run();
        });
  }

  void expire(String key) {
    objects.remove(key);
    cold.remove(key);
    try {
      if (server != null) {
        server.delete(new BucketUrl(URL.bucket(), key));
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Stores an object with any upload time, in this model only. */
  void plant(BucketUrl object, byte[] bytes, Instant time) {
    objects.put(object.key(), bytes);
    stored.put(object.key(), time);
  }

  /** Serves a tool on another machine, which has none of the archiver's troubles. */
  <T> T withoutFaults(Supplier<T> tool) {
    Supplier<Fault> archivers = faults;
    boolean mayWrite = allowsWrites;
    faults = () -> Fault.NONE;
    allowsWrites = true;
    try {
      return tool.get();
    } finally {
      faults = archivers;
      allowsWrites = mayWrite;
    }
  }

  /** The bases, and then the segments by their first index. */
  List<FileName> filesOf(String clusterId) {
    String start = url.child(clusterId).keyPrefix();
    return objects.subMap(start, start + "~").keySet().stream()
        .map(key -> FileName.parse(key.substring(start.length())))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Whether the names have a base at or before an index, and the log from there to it. */
  boolean restores(String clusterId, long index) {
    return endOf(clusterId, index) >= index;
  }

  long endOf(String clusterId) {
    return endOf(clusterId, Long.MAX_VALUE);
  }

  private long endOf(String clusterId, long lastBase) {
    long end = -1;
    for (FileName file : filesOf(clusterId)) {
      if (file.firstIndex() <= (file.isBase() ? lastBase : end + 1)) {
        end = Math.max(end, file.lastIndex());
      }
    }
    return end;
  }
}
