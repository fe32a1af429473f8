package raftkv.e2e.archive;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.stream.IntStream;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;
import raftkv.raft.ClusterId;

/**
 * For {@code e2e/s3-weeks}: {@code WeeksOnServer SEED DIRECTORY MARKERS} runs {@link Weeks} on the
 * versioned bucket that the environment names.
 */
final class WeeksOnServer {
  private WeeksOnServer() {}

  public static void main(String[] arguments) throws IOException {
    ObjectStore server = ObjectStore.openS3();
    int markers = Integer.parseInt(arguments[2]);
    ModelCluster cluster = ModelCluster.founded().restored(markers + 1L, new ClusterId(7, 2));
    BucketUrl directory = ModelBucket.URL.child(cluster.id());
    IntStream.rangeClosed(1, markers)
        .parallel()
        .mapToObj(index -> directory.child(FileName.ofSegment(index, index)))
        .forEach(object -> leaveMarker(server, object));
    System.out.println("left " + markers + " delete markers, as pruning does");
    String incidents =
        Weeks.runEachIncident(Long.parseLong(arguments[0]), Path.of(arguments[1]), cluster, server);
    System.out.println("ok:" + incidents);
  }

  private static void leaveMarker(ObjectStore server, BucketUrl object) {
    try {
      server.delete(object);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
