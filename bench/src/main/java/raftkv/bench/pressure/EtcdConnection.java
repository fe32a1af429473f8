package raftkv.bench.pressure;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import io.grpc.ClientCall;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.DeleteRangeResponse;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrantResponse;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseKeepAliveRequest;
import raftkv.proto.etcd.LeaseKeepAliveResponse;
import raftkv.proto.etcd.LeaseRevokeRequest;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RangeResponse;
import raftkv.proto.etcd.StatusRequest;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.etcd.lock.LockRequest;

/** A connection that uses etcd's API. Like etcd's clients, it renews all leases on one stream. */
public final class EtcdConnection implements Connection {
  private final Calls calls;

  // Guarded by this.
  private final Queue<CompletableFuture<Long>> renewals = new ArrayDeque<>();
  private @Nullable ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> renewalStream;

  /** Connects to {@code host:port}. */
  public EtcdConnection(String endpoint) {
    this(new Calls(endpoint, ""));
  }

  EtcdConnection(Calls calls) {
    this.calls = calls;
  }

  /** Whether the node reports that it is the leader. */
  public CompletableFuture<Boolean> isLeader() {
    return calls
        .unary(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
        .thenApply(status -> status.getLeader() == status.getHeader().getMemberId());
  }

  /** Makes the node sort a range, and returns the highest revision in it. */
  public CompletableFuture<Long> newestRevision(KeyRange range) {
    RangeRequest request =
        rangeOf(range).toBuilder()
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setLimit(1)
            .build();
    return calls
        .unary(KVGrpc.getRangeMethod(), request)
        .thenApply(sorted -> sorted.getKvs(0).getModRevision());
  }

  /** Waits for a lock, and returns the key that holds it. */
  public CompletableFuture<String> lock(String name, long lease) {
    LockRequest request =
        LockRequest.newBuilder().setName(copyFromUtf8(name)).setLease(lease).build();
    return calls
        .unary(LockGrpc.getLockMethod(), request)
        .thenApply(held -> held.getKey().toStringUtf8());
  }

  @Override
  public CompletableFuture<Long> put(String key, ByteString value) {
    PutRequest request = PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(value).build();
    return calls
        .unary(KVGrpc.getPutMethod(), request)
        .thenApply(put -> put.getHeader().getRevision());
  }

  @Override
  public CompletableFuture<ByteString> get(String key) {
    return calls
        .unary(KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build())
        .thenApply(
            found -> found.getKvsCount() == 0 ? ByteString.EMPTY : found.getKvs(0).getValue());
  }

  @Override
  public CompletableFuture<Long> transact(List<Put> puts, List<KeyRange> reads) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (Put put : puts) {
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(copyFromUtf8(put.key()))
          .setValue(put.value())
          .setLease(put.lease());
    }
    reads.forEach(range -> txn.addSuccessBuilder().setRequestRange(rangeOf(range)));
    return calls
        .unary(KVGrpc.getTxnMethod(), txn.build())
        .thenApply(done -> done.getHeader().getRevision());
  }

  @Override
  public CompletableFuture<Integer> list(KeyRange range) {
    return calls
        .unary(KVGrpc.getRangeMethod(), rangeOf(range))
        .thenApply(RangeResponse::getKvsCount);
  }

  @Override
  public CompletableFuture<Long> delete(KeyRange range) {
    DeleteRangeRequest request =
        DeleteRangeRequest.newBuilder()
            .setKey(copyFromUtf8(range.from()))
            .setRangeEnd(copyFromUtf8(range.to()))
            .build();
    return calls
        .unary(KVGrpc.getDeleteRangeMethod(), request)
        .thenApply(DeleteRangeResponse::getDeleted);
  }

  @Override
  public CompletableFuture<Long> grant(Duration ttl) {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(ttl.toSeconds()).build();
    return calls
        .unary(LeaseGrpc.getLeaseGrantMethod(), request)
        .thenApply(LeaseGrantResponse::getID);
  }

  @Override
  public synchronized CompletableFuture<?> keepAlive(long lease) {
    CompletableFuture<Long> renewed = new CompletableFuture<>();
    renewals.add(renewed);
    if (renewalStream == null) {
      renewalStream =
          calls.stream(LeaseGrpc.getLeaseKeepAliveMethod(), this::onRenewal, this::failRenewals);
    }
    renewalStream.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    return renewed.orTimeout(Calls.TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private synchronized void onRenewal(LeaseKeepAliveResponse response) {
    CompletableFuture<Long> renewed = renewals.remove();
    if (response.getTTL() > 0) {
      renewed.complete(response.getTTL());
    } else {
      renewed.completeExceptionally(
          Status.NOT_FOUND
              .withDescription("lease " + response.getID() + " has expired")
              .asRuntimeException());
    }
  }

  private synchronized void failRenewals(Throwable cause) {
    renewals.forEach(renewed -> renewed.completeExceptionally(cause));
    renewals.clear();
    renewalStream = null;
  }

  @Override
  public CompletableFuture<?> revoke(long lease) {
    return calls.unary(
        LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  @Override
  public Watchers watch(List<KeyRange> ranges, long startRevision) {
    Watchers watchers = new Watchers(ranges.size());
    ClientCall<WatchRequest, WatchResponse> stream =
        calls.stream(
            WatchGrpc.getWatchMethod(),
            response -> deliver(response, watchers),
            watchers::onFailure);
    ranges.forEach(range -> stream.sendMessage(watchOf(range, startRevision)));
    watchers.add(stream);
    return watchers;
  }

  /** The server numbers the watches of a stream from 0. */
  private static void deliver(WatchResponse response, Watchers watchers) {
    if (response.getCanceled()) {
      watchers.onFailure(new IllegalStateException("cancelled by the node: " + response));
    } else {
      watchers.onResponse(
          Math.toIntExact(response.getWatchId()),
          response.getEventsList().stream().map(event -> event.getKv().getModRevision()).toList());
    }
  }

  @Override
  public CompletableFuture<?> listWithoutReading(KeyRange range) {
    return calls.unread(KVGrpc.getRangeMethod(), rangeOf(range));
  }

  @Override
  public CompletableFuture<?> watchWithoutReading(KeyRange range) {
    return calls.unread(WatchGrpc.getWatchMethod(), watchOf(range, NOW));
  }

  @Override
  public void close() {
    calls.close();
  }

  private static RangeRequest rangeOf(KeyRange range) {
    return RangeRequest.newBuilder()
        .setKey(copyFromUtf8(range.from()))
        .setRangeEnd(copyFromUtf8(range.to()))
        .build();
  }

  private static WatchRequest watchOf(KeyRange range, long startRevision) {
    WatchRequest.Builder watch = WatchRequest.newBuilder();
    watch
        .getCreateRequestBuilder()
        .setKey(copyFromUtf8(range.from()))
        .setRangeEnd(copyFromUtf8(range.to()))
        .setStartRevision(startRevision);
    return watch.build();
  }
}
