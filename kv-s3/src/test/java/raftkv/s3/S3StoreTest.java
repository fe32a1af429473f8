package raftkv.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;

/** Sends no request. The scripts {@code e2e/s3-*} run the store against real servers. */
final class S3StoreTest {
  private static final String ENDPOINT_PROPERTY = "aws.endpointUrlS3";
  private static final BucketUrl OBJECT = new BucketUrl("backups", "kv/object");

  @TempDir Path directory;

  /** Has one object, whose ETag is not a checksum. */
  private record EncryptedBucket(Supplier<InputStream> bodies) implements S3Client {
    @Override
    public HeadObjectResponse headObject(HeadObjectRequest request) {
      return HeadObjectResponse.builder().eTag("encrypted").build();
    }

    @Override
    public <T> T getObject(GetObjectRequest request, ResponseTransformer<GetObjectResponse, T> to) {
      GetObjectResponse response = GetObjectResponse.builder().contentLength(2L).build();
      try {
        return to.transform(response, AbortableInputStream.create(bodies.get()));
      } catch (SdkException failed) {
        throw failed;
      } catch (Exception other) {
        throw NonRetryableException.create("the transformer has failed", other);
      }
    }

    @Override
    public String serviceName() {
      return SERVICE_NAME;
    }

    @Override
    public void close() {}
  }

  /** Responds to each listing with the next page. */
  private record Listings(Iterator<ListObjectsV2Response.Builder> pages) implements S3Client {
    @Override
    public ListObjectsV2Response listObjectsV2(ListObjectsV2Request request) {
      return pages.next().build();
    }

    @Override
    public String serviceName() {
      return SERVICE_NAME;
    }

    @Override
    public void close() {}
  }

  private static ObjectStore storeWith(Supplier<InputStream> bodies) {
    return storeOf(new EncryptedBucket(bodies));
  }

  private static ObjectStore storeOf(S3Client client) {
    Reasons reasons = new Reasons(new Variables(Map.of()));
    return new S3Store(
        "", () -> client, new Retries(() -> 0, reasons), reasons, Executors::newFixedThreadPool);
  }

  @Test
  void aRangeThatBreaksOffOrEndsEarlyFailsSoThatTheSdkRetriesIt() throws IOException {
    InputStream broken = InputStream.nullInputStream();
    broken.close();
    Path file = directory.resolve("file");

    for (InputStream body : List.of(broken, new ByteArrayInputStream(new byte[1]))) {
      assertThatThrownBy(() -> storeWith(() -> body).get(OBJECT, file, bytes -> {}))
          .hasCauseInstanceOf(RetryableException.class);
      assertThat(file).doesNotExist();
    }
  }

  private static void list(ListObjectsV2Response.Builder... pages) throws IOException {
    storeOf(new Listings(List.of(pages).iterator())).list(OBJECT, "", "", item -> true);
  }

  @Test
  void aListingMustSayThatItHasEnded() throws IOException {
    var more = ListObjectsV2Response.builder().isTruncated(true).nextContinuationToken("next");
    var noResult = ListObjectsV2Response.builder();
    var noToken = ListObjectsV2Response.builder().isTruncated(true).nextContinuationToken("");

    list(more, ListObjectsV2Response.builder().isTruncated(false));
    for (var last : List.of(noResult, noToken)) {
      assertThatThrownBy(() -> list(last)).hasMessageEndingWith("not a complete listing");
      assertThatThrownBy(() -> list(more, last)).hasMessageEndingWith("not a complete listing");
    }
  }

  @Test
  void oneFailedHeaderFailsThemAll() throws IOException {
    AtomicInteger requests = new AtomicInteger();
    ObjectStore store =
        storeWith(
            () -> new ByteArrayInputStream(new byte[requests.incrementAndGet() == 150 ? 1 : 2]));
    List<BucketUrl> objects = Collections.nCopies(100, OBJECT);

    assertThat(store.heads(objects, 2)).hasSize(100);
    assertThatThrownBy(() -> store.heads(objects, 2)).hasMessageStartingWith("cannot read");
  }

  @Test
  void aColdObjectThatRevealsNoChecksumMatchesNoFile() throws IOException {
    ObjectStore store =
        storeWith(() -> {
          throw InvalidObjectStateException.builder().statusCode(403).build();
        });

    assertThat(store.holds(OBJECT, Files.writeString(directory.resolve("file"), "x"))).isFalse();
  }

  @Test
  void theStoreNamesItsServer() throws IOException {
    System.setProperty(ENDPOINT_PROPERTY, "http://127.0.0.1:8333/");
    try {
      assertThat(new S3Settings().open().endpoint()).isEqualTo("http://127.0.0.1:8333");
    } finally {
      System.clearProperty(ENDPOINT_PROPERTY);
    }
  }
}
