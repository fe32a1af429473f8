package raftkv.s3;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectStorageClass;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/**
 * The calls of S3.
 *
 * <p>Each request carries the MD5 of its body, but a compatible server need not check it. So an
 * object counts as stored only if its ETag is the expected one: the MD5 of its bytes, or of its
 * parts' MD5s. Some encrypted buckets have other ETags. There, the object is read back.
 */
final class S3Store implements ObjectStore {
  /** S3 takes parts from 5 MiB. One is in memory at a time. */
  private static final int PART_BYTES = 8 << 20;

  private static final int MAX_PARTS = 10_000;

  /** Without {@code --keep}, a bucket can have thousands of backups, and each costs a request. */
  private static final int HEADS_IN_FLIGHT = 16;

  /** Cleaning up must not wait out an outage too. */
  private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(10);

  private final String endpoint;
  private final Supplier<S3Client> clients;
  private final Retries retries;
  private final Reasons reasons;
  private final IntFunction<ExecutorService> pools;
  private @Nullable S3Client client;

  private interface Call<T> {
    T make(S3Client s3) throws IOException;
  }

  S3Store(
      String endpoint,
      Supplier<S3Client> clients,
      Retries retries,
      Reasons reasons,
      IntFunction<ExecutorService> pools) {
    this.pools = pools;
    this.endpoint = endpoint;
    this.clients = clients;
    this.retries = retries;
    this.reasons = reasons;
  }

  /** Built late, because the search for a region may ask the machine's metadata service. */
  private synchronized S3Client client() {
    if (client == null) {
      client = clients.get();
    }
    return client;
  }

  private <T> T call(String verb, BucketUrl url, Call<T> call) throws IOException {
    try {
      return SdkClassLoader.call(() -> call.make(client()));
    } catch (SdkException
        | UncheckedIOException
        | IllegalArgumentException
        | IllegalStateException failed) {
      throw new IOException("cannot " + verb + " " + url + ": " + reasons.of(failed), failed);
    }
  }

  @Override
  public String endpoint() {
    return endpoint;
  }

  @Override
  public void reportRetries(Consumer<String> notes) {
    retries.reportTo(notes);
  }

  @Override
  public void list(BucketUrl directory, String prefix, String after, Visitor visitor)
      throws IOException {
    String start = directory.keyPrefix();
    ListObjectsV2Request request =
        ListObjectsV2Request.builder()
            .bucket(directory.bucket())
            .prefix(start + prefix)
            .startAfter(after.isEmpty() ? null : start + after)
            .delimiter("/")
            .build();
    call(
        "list",
        directory,
        s3 -> {
          for (ListObjectsV2Response page : s3.listObjectsV2Paginator(request)) {
            if (!isValid(page)) {
              throw NonRetryableException.create("the response is not a complete listing");
            }
            for (Item item : itemsOf(page, start.length())) {
              if (!visitor.visit(item)) {
                return false;
              }
            }
          }
          return true;
        });
  }

  /** The SDK takes any response with status 200 and no continuation token for the last page. */
  private static boolean isValid(ListObjectsV2Response page) {
    String token = page.nextContinuationToken();
    return Boolean.FALSE.equals(page.isTruncated()) || (token != null && !token.isEmpty());
  }

  private static List<Item> itemsOf(ListObjectsV2Response page, int nameStart) {
    List<Item> items = new ArrayList<>();
    for (CommonPrefix directory : page.commonPrefixes()) {
      items.add(new Item(directory.prefix().substring(nameStart), 0));
    }
    for (S3Object object : page.contents()) {
      boolean isCold =
          object.storageClass() == ObjectStorageClass.GLACIER
              || object.storageClass() == ObjectStorageClass.DEEP_ARCHIVE;
      items.add(
          new Item(
              object.key().substring(nameStart), object.size(), isCold, object.lastModified()));
    }
    return items;
  }

  @Override
  public void put(BucketUrl object, byte[] bytes) throws IOException {
    Checksums sums = new Checksums();
    String md5 = sums.add(bytes);
    call(
        "write",
        object,
        s3 -> {
          String tag =
              s3.putObject(
                      to -> to.bucket(object.bucket()).key(object.key()).contentMD5(md5),
                      bodyOf(bytes))
                  .eTag();
          return confirm(s3, object, tag, sums);
        });
  }

  @Override
  public void put(BucketUrl object, Path file) throws IOException {
    put(object, file, bytes -> {});
  }

  @Override
  public void put(BucketUrl object, Path file, LongConsumer progress) throws IOException {
    if (Files.size(file) <= PART_BYTES) {
      byte[] bytes = Files.readAllBytes(file);
      put(object, bytes);
      progress.accept(bytes.length);
      return;
    }
    call(
        "write",
        object,
        s3 -> {
          abortUploads(s3, object);
          String id =
              s3.createMultipartUpload(to -> to.bucket(object.bucket()).key(object.key()))
                  .uploadId();
          try {
            return putParts(s3, object, id, file, progress);
          } catch (IOException | RuntimeException failed) {
            abort(s3, object, id);
            throw failed;
          }
        });
  }

  private static boolean putParts(
      S3Client s3, BucketUrl object, String id, Path file, LongConsumer progress)
      throws IOException {
    Checksums sums = new Checksums();
    List<CompletedPart> parts = new ArrayList<>();
    int partBytes = partBytes(file);
    try (InputStream in = Files.newInputStream(file)) {
      for (byte[] part = in.readNBytes(partBytes);
          part.length > 0;
          part = in.readNBytes(partBytes)) {
        int number = parts.size() + 1;
        UploadPartRequest request =
            UploadPartRequest.builder()
                .bucket(object.bucket())
                .key(object.key())
                .uploadId(id)
                .partNumber(number)
                .contentMD5(sums.add(part))
                .build();
        String tag = s3.uploadPart(request, bodyOf(part)).eTag();
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        progress.accept(part.length);
      }
    }
    return confirm(s3, object, complete(s3, object, id, parts), sums);
  }

  /** Returns the object's ETag. */
  private static String complete(
      S3Client s3, BucketUrl object, String id, List<CompletedPart> parts) {
    try {
      return s3.completeMultipartUpload(to ->
              to.bucket(object.bucket())
                  .key(object.key())
                  .uploadId(id)
                  .multipartUpload(upload -> upload.parts(parts)))
          .eTag();
    } catch (S3Exception refused) {
      // If a response was lost, its retry no longer finds the upload.
      if (refused.statusCode() == HttpURLConnection.HTTP_NOT_FOUND && refused.numAttempts() > 1) {
        return tagOf(s3, object);
      }
      throw refused;
    }
  }

  private static String tagOf(S3Client s3, BucketUrl object) {
    return s3.headObject(of -> of.bucket(object.bucket()).key(object.key())).eTag();
  }

  private static int partBytes(Path file) throws IOException {
    return (int) Math.max(PART_BYTES, Files.size(file) / MAX_PARTS + 1);
  }

  /** The parts that a killed process has sent are billed until their upload is aborted. */
  private static void abortUploads(S3Client s3, BucketUrl object) {
    try {
      for (MultipartUpload upload :
          s3.listMultipartUploads(in ->
                  in.bucket(object.bucket())
                      .prefix(object.key())
                      .overrideConfiguration(call -> call.apiCallTimeout(CLEANUP_TIMEOUT)))
              .uploads()) {
        if (upload.key().equals(object.key())) {
          abort(s3, object, upload.uploadId());
        }
      }
    } catch (S3Exception | ApiCallTimeoutException refused) {
      // The bucket's lifecycle rule has to remove them.
    }
  }

  private static void abort(S3Client s3, BucketUrl object, String id) {
    try {
      s3.abortMultipartUpload(of ->
          of.bucket(object.bucket())
              .key(object.key())
              .uploadId(id)
              .overrideConfiguration(call -> call.apiCallTimeout(CLEANUP_TIMEOUT)));
    } catch (SdkException failed) {
      // The next upload of this object tries again.
    }
  }

  /** Unlike {@code fromBytes}, this does not copy the array. */
  private static RequestBody bodyOf(byte[] bytes) {
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(bytes), bytes.length, "application/octet-stream");
  }

  private static boolean confirm(S3Client s3, BucketUrl object, String tag, Checksums sums)
      throws IOException {
    if (!matches(s3, object, tag, sums)) {
      throw new IOException("cannot write " + object + ": the stored object has another checksum");
    }
    return true;
  }

  private static boolean matches(
      S3Client s3, BucketUrl object, @Nullable String tag, Checksums sums) throws IOException {
    if (tag != null && tag.replace("\"", "").equalsIgnoreCase(sums.entityTag())) {
      return true;
    }
    MessageDigest stored = md5();
    Download.copy(
        s3, object, new DigestOutputStream(OutputStream.nullOutputStream(), stored), n -> {});
    return MessageDigest.isEqual(stored.digest(), sums.whole.digest());
  }

  @Override
  public boolean holds(BucketUrl object, Path file) throws IOException {
    Checksums sums = new Checksums();
    int partBytes = partBytes(file);
    try (InputStream in = Files.newInputStream(file)) {
      for (byte[] part = in.readNBytes(partBytes);
          part.length > 0;
          part = in.readNBytes(partBytes)) {
        sums.add(part);
      }
    }
    return call(
        "check",
        object,
        s3 -> {
          try {
            return matches(s3, object, tagOf(s3, object), sums);
          } catch (NoSuchKeyException | InvalidObjectStateException absentOrCold) {
            return false;
          }
        });
  }

  @Override
  public boolean get(BucketUrl object, Path file, LongConsumer progress) throws IOException {
    return call(
        "read",
        object,
        s3 -> {
          try {
            download(s3, object, file, progress);
            return true;
          } catch (NoSuchKeyException absent) {
            return false;
          }
        });
  }

  @Override
  public byte[] head(BucketUrl object, int length) throws IOException {
    return call("read", object, s3 -> Download.head(s3, object, length));
  }

  @Override
  public List<byte[]> heads(List<BucketUrl> objects, int length) throws IOException {
    ExecutorService pool = pools.apply(HEADS_IN_FLIGHT);
    try {
      List<Future<byte[]>> reads =
          objects.stream().map(object -> pool.submit(() -> head(object, length))).toList();
      List<byte[]> heads = new ArrayList<>();
      for (Future<byte[]> read : reads) {
        heads.add(read.get());
      }
      return heads;
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof IOException cause ? cause : new IOException(failed);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while reading the backups' headers", interrupted);
    } finally {
      pool.shutdownNow();
    }
  }

  /** Leaves no file if it fails. */
  private static void download(S3Client s3, BucketUrl object, Path file, LongConsumer progress)
      throws IOException {
    OutputStream out = Files.newOutputStream(file, StandardOpenOption.CREATE_NEW);
    Instant modified;
    try (out) {
      modified = Download.copy(s3, object, out, progress);
    } catch (IOException | RuntimeException failed) {
      Files.deleteIfExists(file);
      throw failed;
    }
    if (modified != null) {
      Files.setLastModifiedTime(file, FileTime.from(modified));
    }
  }

  @Override
  public void delete(BucketUrl object) throws IOException {
    call(
        "delete",
        object,
        s3 -> s3.deleteObject(of -> of.bucket(object.bucket()).key(object.key())));
  }

  private static MessageDigest md5() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("this Java has no MD5", impossible);
    }
  }

  /** The checksums of an object's parts. They can be read once. */
  private static final class Checksums {
    final MessageDigest whole = md5();
    private final MessageDigest ofParts = md5();
    private byte[] last = {};
    private int parts;

    /** Returns the part's {@code Content-MD5}. */
    String add(byte[] part) {
      whole.update(part);
      last = md5().digest(part);
      ofParts.update(last);
      parts++;
      return Base64.getEncoder().encodeToString(last);
    }

    String entityTag() {
      HexFormat hex = HexFormat.of();
      return parts == 1 ? hex.formatHex(last) : hex.formatHex(ofParts.digest()) + "-" + parts;
    }
  }
}
