package raftkv.bench.controlplane;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;
import raftkv.proto.etcd.WatchRequest;

/**
 * Counts the events of one watch with {@code prev_kv}, to compare them with the writes.
 * Thread-safe.
 */
final class Watcher extends ClientCall.Listener<Skimmed> {
  private boolean created;
  private long events;
  private long valueBytes;
  private long revisionSum;
  private long lastRevision;
  private @Nullable String problem;

  /** Watches all keys on a stream of its own. The caller cancels it. */
  ClientCall<?, ?> start(ManagedChannel node) {
    ClientCall<WatchRequest, Skimmed> call = node.newCall(Skimmed.WATCH, CallOptions.DEFAULT);
    call.start(this, new Metadata());
    call.request(Integer.MAX_VALUE);
    WatchRequest.Builder request = WatchRequest.newBuilder();
    request.getCreateRequestBuilder().setKey(Pods.FROM).setRangeEnd(Pods.TO).setPrevKv(true);
    call.sendMessage(request.build());
    return call;
  }

  @Override
  public synchronized void onMessage(Skimmed response) {
    created = true;
    if (response.canceled) {
      problem = "the node cancelled a watch";
    }
    if (response.entries == 0) {
      return;
    }
    if (!response.ascending || response.firstRevision <= lastRevision) {
      problem = "events out of order after revision " + lastRevision;
    }
    events += response.entries;
    valueBytes += response.valueBytes;
    revisionSum += response.revisionSum;
    lastRevision = response.lastRevision;
  }

  @Override
  public synchronized void onClose(Status status, Metadata trailers) {
    problem = "a watch was closed: " + status.getCode() + " " + status.getDescription();
  }

  synchronized long events() {
    return events;
  }

  /** Whether the watch is created and has received this revision. Throws if it has failed. */
  synchronized boolean hasReached(long revision) {
    if (problem != null) {
      throw new IllegalStateException(problem);
    }
    return created && lastRevision >= revision;
  }

  /** Whether each update arrived once, with its value and the previous one. */
  synchronized boolean isComplete(Writers.Totals writes, int bytesPerValue) {
    long extra = events - writes.written();
    return valueBytes == 2 * events * bytesPerValue
        && (extra == 0
            ? revisionSum == writes.revisionSum()
            : extra > 0 && extra <= writes.rejected());
  }
}
