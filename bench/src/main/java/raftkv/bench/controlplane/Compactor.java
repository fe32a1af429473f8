package raftkv.bench.controlplane;

import java.util.concurrent.TimeUnit;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.KVGrpc;

/**
 * Compacts like kube-apiserver: at each interval, to the revision of the previous one. Thread-safe.
 */
final class Compactor {
  private final Client client;
  private final Pods pods;
  private long previousRevision;
  private long previousBytes;
  private long compactedBytes;
  private int compactions;
  private boolean paused;

  Compactor(Client client, Pods pods) {
    this.client = client;
    this.pods = pods;
  }

  /** Runs until the client is closed. */
  void start(int seconds) {
    var unused = client.loop().scheduleAtFixedRate(this::compact, 0, seconds, TimeUnit.SECONDS);
  }

  private synchronized void compact() {
    if (previousRevision > 0 && !paused) {
      long bytes = previousBytes;
      CompactionRequest request =
          CompactionRequest.newBuilder().setRevision(previousRevision).build();
      // A failure, such as an already compacted revision, is left to the next interval.
      var unused =
          client
              .send(client.next(), KVGrpc.getCompactMethod(), request)
              .thenRun(() -> onCompacted(bytes));
    }
    previousRevision = pods.newestRevision();
    previousBytes = pods.replacedBytes();
  }

  private synchronized void onCompacted(long bytes) {
    compactedBytes = bytes;
    compactions++;
  }

  synchronized void setPaused(boolean paused) {
    this.paused = paused;
  }

  synchronized int compactions() {
    return compactions;
  }

  /** The old values that this process has made and not compacted. The store may keep fewer. */
  synchronized long uncompactedBytes() {
    return pods.replacedBytes() - compactedBytes;
  }
}
