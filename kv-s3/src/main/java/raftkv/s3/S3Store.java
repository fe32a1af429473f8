package raftkv.s3;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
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
  private static final int BUFFER_BYTES = 64 << 10;

  /** A download resumes until this many attempts in a row have brought nothing. */
  private static final int MAX_IDLE_ATTEMPTS = 3;

  private final Supplier<S3Client> clients;
  private @Nullable S3Client client;

  private interface Call<T> {
    T make(S3Client s3) throws IOException;
  }

  S3Store(Supplier<S3Client> clients) {
    this.clients = clients;
  }

  /** Built late, because the search for a region can fail for a while like any request. */
  private synchronized S3Client client() {
    if (client == null) {
      client = clients.get();
    }
    return client;
  }

  /** The SDK finds its other modules through the thread's class loader. */
  private <T> T call(String verb, BucketUrl url, Call<T> call) throws IOException {
    Thread thread = Thread.currentThread();
    ClassLoader callers = thread.getContextClassLoader();
    thread.setContextClassLoader(S3Store.class.getClassLoader());
    try {
      return call.make(client());
    } catch (SdkException | UncheckedIOException | IllegalArgumentException failed) {
      throw new IOException("cannot " + verb + " " + url + ": " + describe(failed), failed);
    } finally {
      thread.setContextClassLoader(callers);
    }
  }

  private static String describe(RuntimeException failure) {
    String message = String.valueOf(failure.getMessage());
    if (failure instanceof S3Exception refused) {
      AwsErrorDetails details = refused.awsErrorDetails();
      String code = details == null ? null : details.errorCode();
      return switch (Objects.requireNonNullElse(code, "")) {
        case "" -> "HTTP status " + refused.statusCode();
        case "NoSuchBucket" -> "the bucket does not exist";
        case "AccessDenied" -> "access denied: check the permissions of the credentials";
        // The server's text may repeat parts of the request, such as a session token.
        case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken" ->
            "the credentials are wrong or have expired (" + code + ")";
        default -> code + ": " + Objects.requireNonNull(details).errorMessage();
      };
    } else if (message.startsWith("Unable to load credentials")) {
      return "found no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a role";
    } else if (message.startsWith("Unable to load region")) {
      return "found no region: set AWS_REGION";
    }
    // Java prints an invalid header with its value.
    return message.contains("message header")
        ? "the credentials contain a character that HTTP does not allow"
        : message;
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
            for (Item item : itemsOf(page, start.length())) {
              if (!visitor.visit(item)) {
                return false;
              }
            }
          }
          return true;
        });
  }

  private static List<Item> itemsOf(ListObjectsV2Response page, int nameStart) {
    List<Item> items = new ArrayList<>();
    for (CommonPrefix directory : page.commonPrefixes()) {
      items.add(new Item(directory.prefix().substring(nameStart), 0));
    }
    for (S3Object object : page.contents()) {
      items.add(new Item(object.key().substring(nameStart), object.size()));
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
    if (Files.size(file) <= PART_BYTES) {
      put(object, Files.readAllBytes(file));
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
            return putParts(s3, object, id, file);
          } catch (IOException | RuntimeException failed) {
            abort(s3, object, id);
            throw failed;
          }
        });
  }

  private static boolean putParts(S3Client s3, BucketUrl object, String id, Path file)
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
      }
    }
    String tag =
        s3.completeMultipartUpload(
                to ->
                    to.bucket(object.bucket())
                        .key(object.key())
                        .uploadId(id)
                        .multipartUpload(upload -> upload.parts(parts)))
            .eTag();
    return confirm(s3, object, tag, sums);
  }

  private static int partBytes(Path file) throws IOException {
    return (int) Math.max(PART_BYTES, Files.size(file) / MAX_PARTS + 1);
  }

  /** The parts that a killed process has sent are billed until their upload is aborted. */
  private static void abortUploads(S3Client s3, BucketUrl object) {
    try {
      for (MultipartUpload upload :
          s3.listMultipartUploads(in -> in.bucket(object.bucket()).prefix(object.key()))
              .uploads()) {
        if (upload.key().equals(object.key())) {
          abort(s3, object, upload.uploadId());
        }
      }
    } catch (S3Exception notPermitted) {
      // The bucket's lifecycle rule has to remove them.
    }
  }

  private static void abort(S3Client s3, BucketUrl object, String id) {
    try {
      s3.abortMultipartUpload(of -> of.bucket(object.bucket()).key(object.key()).uploadId(id));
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
    download(s3, object, new DigestOutputStream(OutputStream.nullOutputStream(), stored), n -> {});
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
            String tag = s3.headObject(of -> of.bucket(object.bucket()).key(object.key())).eTag();
            return matches(s3, object, tag, sums);
          } catch (NoSuchKeyException absent) {
            return false;
          }
        });
  }

  @Override
  public boolean get(BucketUrl object, Path file, LongConsumer progress) throws IOException {
    boolean exists = false;
    try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.CREATE_NEW)) {
      exists =
          call(
              "read",
              object,
              s3 -> {
                try {
                  download(s3, object, out, progress);
                  return true;
                } catch (NoSuchKeyException absent) {
                  return false;
                }
              });
    } finally {
      if (!exists) {
        Files.deleteIfExists(file);
      }
    }
    return exists;
  }

  /** The SDK retries a request, but not a body that breaks off. That continues where it ended. */
  private static void download(
      S3Client s3, BucketUrl object, OutputStream out, LongConsumer progress) throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    long done = 0;
    for (int idle = 0; idle < MAX_IDLE_ATTEMPTS; idle++) {
      String range = done == 0 ? null : "bytes=" + done + "-";
      ResponseInputStream<GetObjectResponse> in =
          s3.getObject(of -> of.bucket(object.bucket()).key(object.key()).range(range));
      long end = done + Objects.requireNonNullElse(in.response().contentLength(), 0L);
      try (in) {
        for (int length; (length = readOrEnd(in, buffer)) > 0; idle = 0) {
          out.write(buffer, 0, length);
          done += length;
          progress.accept(length);
        }
      }
      if (done >= end) {
        return;
      }
    }
    throw new EOFException("cannot read " + object + ": it breaks off after " + done + " bytes");
  }

  private static int readOrEnd(InputStream in, byte[] buffer) {
    try {
      return in.read(buffer);
    } catch (IOException broken) {
      return -1;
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
