package raftkv.s3;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.bucket.BucketUrl;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Reads an object range by range. A range is read within its request, so the SDK also retries one
 * whose body breaks off, and an outage costs at most that range.
 */
final class Download {
  /** One is in memory at a time. */
  private static final int RANGE_BYTES = 8 << 20;

  private static final int RANGE_NOT_SATISFIABLE = 416;

  /** Forbidden or cold, missing, and empty. */
  private static final Set<Integer> UNREADABLE = Set.of(403, 404, RANGE_NOT_SATISFIABLE);

  private Download() {}

  /** Returns the object's modification time, if the server has named it. */
  static @Nullable Instant copy(
      S3Client s3, BucketUrl object, OutputStream out, LongConsumer progress) throws IOException {
    GetObjectRequest.Builder request =
        GetObjectRequest.builder().bucket(object.bucket()).key(object.key());
    for (long done = 0; ; ) {
      ResponseBytes<GetObjectResponse> range;
      try {
        request.range("bytes=" + done + "-" + (done + RANGE_BYTES - 1));
        range = s3.getObject(request.build(), Download::read);
      } catch (S3Exception refused) {
        if (done == 0 && refused.statusCode() == RANGE_NOT_SATISFIABLE) {
          // The object is empty.
          return null;
        }
        throw refused;
      }
      byte[] bytes = range.asByteArrayUnsafe();
      out.write(bytes);
      progress.accept(bytes.length);
      done += bytes.length;
      if (done >= objectBytes(range)) {
        return range.response().lastModified();
      } else if (bytes.length == 0) {
        throw NonRetryableException.create("the server has sent an empty range");
      }
      // Ranges of two versions of the object must not be joined.
      request.ifMatch(range.response().eTag());
    }
  }

  static byte[] head(S3Client s3, BucketUrl object, int length) {
    GetObjectRequest.Builder request =
        GetObjectRequest.builder().bucket(object.bucket()).key(object.key());
    try {
      return s3.getObject(request.range("bytes=0-" + (length - 1)).build(), Download::read)
          .asByteArrayUnsafe();
    } catch (S3Exception refused) {
      if (UNREADABLE.contains(refused.statusCode())) {
        return new byte[0];
      }
      throw refused;
    }
  }

  /** A response with the whole object need not have a Content-Range. */
  private static long objectBytes(ResponseBytes<GetObjectResponse> range) {
    String header = range.response().contentRange();
    return header == null
        ? range.asByteArrayUnsafe().length
        : Long.parseLong(header.replaceFirst(".*/", ""));
  }

  private static ResponseBytes<GetObjectResponse> read(
      GetObjectResponse response, InputStream body) {
    byte[] bytes;
    try {
      bytes = body.readNBytes(RANGE_BYTES + 1);
    } catch (IOException broken) {
      throw RetryableException.create("the response broke off: " + broken.getMessage(), broken);
    }
    if (bytes.length > RANGE_BYTES) {
      throw NonRetryableException.create("the server does not support requests for a range");
    }
    if (bytes.length < Objects.requireNonNullElse(response.contentLength(), 0L)) {
      throw RetryableException.create("the response broke off");
    }
    return ResponseBytes.fromByteArrayUnsafe(response, bytes);
  }
}
