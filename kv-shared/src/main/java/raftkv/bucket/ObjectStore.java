package raftkv.bucket;

import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Object storage such as S3. Thread-safe. An object appears whole or not at all. A call retries a
 * temporary failure for minutes, unless its thread is interrupted. A failure's message names the
 * object and the reason, but no credentials.
 */
public interface ObjectStore {
  /**
   * An object, or a directory, whose name ends with a slash.
   *
   * @param isCold whether its storage class allows no download until it is retrieved
   * @param stored by the server's clock
   */
  record Item(String name, long sizeBytes, boolean isCold, Instant stored) {
    public Item(String name, long sizeBytes, boolean isCold) {
      this(name, sizeBytes, isCold, Instant.EPOCH);
    }

    public Item(String name, long sizeBytes) {
      this(name, sizeBytes, false);
    }
  }

  /** Receives a listing, which can be too long to keep. */
  interface Visitor {
    /** Returns whether to continue. */
    boolean visit(Item item) throws IOException;
  }

  /** Creates a store without contacting it. */
  interface Provider {
    /**
     * Reads the settings.
     *
     * @throws IOException if they are invalid
     */
    ObjectStore open() throws IOException;
  }

  /**
   * Lists the children of a directory whose names have a prefix. Objects come in ascending order.
   *
   * @param after the name after which to start; empty for all
   */
  void list(BucketUrl directory, String prefix, String after, Visitor visitor) throws IOException;

  /** Returns once the object is stored, and its checksum is confirmed. */
  void put(BucketUrl object, byte[] bytes) throws IOException;

  /** The same for a file of any size. */
  void put(BucketUrl object, Path file) throws IOException;

  /**
   * The same, with progress reports.
   *
   * @param progress receives the number of bytes since its last call
   */
  default void put(BucketUrl object, Path file, LongConsumer progress) throws IOException {
    put(object, file);
  }

  /** Whether the object is known to have the file's checksum. A cold one may not reveal it. */
  boolean holds(BucketUrl object, Path file) throws IOException;

  /**
   * Downloads an object into a new file, which gets the object's modification time.
   *
   * @param progress receives the number of bytes since its last call
   * @return false if there is no such object
   */
  boolean get(BucketUrl object, Path file, LongConsumer progress) throws IOException;

  /** The first bytes of an object. Empty if it is missing or cold, or reading it is forbidden. */
  byte[] head(BucketUrl object, int length) throws IOException;

  /** The same for each object. A store may have several of these requests in flight. */
  default List<byte[]> heads(List<BucketUrl> objects, int length) throws IOException {
    List<byte[]> heads = new ArrayList<>();
    for (BucketUrl object : objects) {
      heads.add(head(object, length));
    }
    return heads;
  }

  /** Succeeds also if there is no such object. */
  void delete(BucketUrl object) throws IOException;

  /** The URL of the server, which a {@link BucketUrl} does not name; empty for AWS. */
  default String endpoint() {
    return "";
  }

  /** Sets who is told, now and then, why a call is being retried. */
  default void reportRetries(Consumer<String> notes) {}

  /**
   * Loads the S3 client. Its jars are on no class path, so other commands never open them. They are
   * in {@code s3} beside this class's jar, or else in the build directory of {@code kv-s3}.
   */
  static ObjectStore openS3() throws IOException {
    Path own;
    try {
      own = Path.of(ObjectStore.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException unusual) {
      throw new IOException(unusual);
    }
    Path installed = own.resolveSibling("s3");
    Path built = own.resolveSibling("../../kv-s3/target/s3").normalize();
    Path directory = Files.isDirectory(installed) ? installed : built;
    List<URL> jars = new ArrayList<>();
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.jar")) {
        for (Path jar : files) {
          jars.add(jar.toUri().toURL());
        }
      }
    }
    ClassLoader loader =
        new URLClassLoader(jars.toArray(URL[]::new), ObjectStore.class.getClassLoader());
    return ServiceLoader.load(Provider.class, loader)
        .findFirst()
        .orElseThrow(() ->
            new IOException(
                ("the S3 client is missing from " + installed)
                    + "; in a source tree, run 'mvn -B -DskipTests package'"))
        .open();
  }
}
