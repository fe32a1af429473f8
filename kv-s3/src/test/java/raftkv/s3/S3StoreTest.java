package raftkv.s3;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;

/** Sends no request. {@code e2e/s3} and its siblings run the store against real servers. */
final class S3StoreTest {
  private static final String ENDPOINT_PROPERTY = "aws.endpointUrlS3";
  private static final BucketUrl OBJECT = new BucketUrl("backups", "kv/object");

  /** Has one object, which is in Glacier, and whose ETag is not a checksum. */
  private static final class ColdEncryptedBucket implements S3Client {
    @Override
    public HeadObjectResponse headObject(HeadObjectRequest request) {
      return HeadObjectResponse.builder().eTag("encrypted").build();
    }

    @Override
    public <T> T getObject(GetObjectRequest request, ResponseTransformer<GetObjectResponse, T> to) {
      throw InvalidObjectStateException.builder().statusCode(403).build();
    }

    @Override
    public String serviceName() {
      return SERVICE_NAME;
    }

    @Override
    public void close() {}
  }

  @Test
  void aColdObjectThatRevealsNoChecksumMatchesNoFile(@TempDir Path directory) throws IOException {
    Reasons reasons = new Reasons(new Variables(Map.of()));
    ObjectStore store =
        new S3Store("", ColdEncryptedBucket::new, new Retries(() -> 0, reasons), reasons);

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
