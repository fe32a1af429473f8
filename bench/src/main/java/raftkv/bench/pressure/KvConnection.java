package raftkv.bench.pressure;

import com.google.protobuf.ByteString;
import io.grpc.ClientCall;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import raftkv.proto.kv.v1.DeleteRangeRequest;
import raftkv.proto.kv.v1.DeleteRangeResponse;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.LeaseGrantRequest;
import raftkv.proto.kv.v1.LeaseGrantResponse;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;
import raftkv.proto.kv.v1.LeaseRevokeRequest;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.PutResponse;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.proto.kv.v1.TxnResponse;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;

/** A connection that uses kv.v1. */
final class KvConnection implements Connection {
  private static final int MAX_PAGE_SIZE = 1_000;

  private final Calls calls;

  KvConnection(Calls calls) {
    this.calls = calls;
  }

  @Override
  public CompletableFuture<Long> put(String key, ByteString value) {
    PutRequest request = PutRequest.newBuilder().setKey(key).setBytesValue(value).build();
    return calls.unary(KvServiceGrpc.getPutMethod(), request).thenApply(PutResponse::getModIndex);
  }

  @Override
  public CompletableFuture<ByteString> get(String key) {
    return calls
        .unary(KvServiceGrpc.getGetMethod(), GetRequest.newBuilder().setKey(key).build())
        .thenApply(found -> found.hasValue() ? found.getValueBytes() : found.getBytesValue());
  }

  @Override
  public CompletableFuture<Long> transact(List<Put> puts, List<KeyRange> reads) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (Put put : puts) {
      var operation =
          txn.addThenBuilder().getPutBuilder().setKey(put.key()).setBytesValue(put.value());
      if (put.lease() != NO_LEASE) {
        operation.setLeaseId(put.lease());
      }
    }
    reads.forEach(
        range -> txn.addThenBuilder().getListBuilder().setFrom(range.from()).setTo(range.to()));
    return calls.unary(KvServiceGrpc.getTxnMethod(), txn.build()).thenApply(TxnResponse::getIndex);
  }

  @Override
  public CompletableFuture<Integer> list(KeyRange range) {
    return listFrom(listOf(range), 0);
  }

  private CompletableFuture<Integer> listFrom(ListRequest request, int earlierEntries) {
    return calls
        .unary(KvServiceGrpc.getListMethod(), request)
        .thenCompose(page -> {
          int entries = earlierEntries + page.getEntriesCount();
          String token = page.getNextPageToken();
          return token.isEmpty()
              ? CompletableFuture.completedFuture(entries)
              : listFrom(request.toBuilder().setPageToken(token).build(), entries);
        });
  }

  @Override
  public CompletableFuture<Long> delete(KeyRange range) {
    DeleteRangeRequest request =
        DeleteRangeRequest.newBuilder().setFrom(range.from()).setTo(range.to()).build();
    return calls
        .unary(KvServiceGrpc.getDeleteRangeMethod(), request)
        .thenApply(DeleteRangeResponse::getDeleted);
  }

  @Override
  public CompletableFuture<Long> grant(Duration ttl) {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTtlMs(ttl.toMillis()).build();
    return calls
        .unary(KvServiceGrpc.getLeaseGrantMethod(), request)
        .thenApply(LeaseGrantResponse::getLeaseId);
  }

  @Override
  public CompletableFuture<?> keepAlive(long lease) {
    return calls.unary(
        KvServiceGrpc.getLeaseKeepAliveMethod(),
        LeaseKeepAliveRequest.newBuilder().setLeaseId(lease).build());
  }

  @Override
  public CompletableFuture<?> revoke(long lease) {
    return calls.unary(
        KvServiceGrpc.getLeaseRevokeMethod(),
        LeaseRevokeRequest.newBuilder().setLeaseId(lease).build());
  }

  @Override
  public Watchers watch(List<KeyRange> ranges, long startRevision) {
    Watchers watchers = new Watchers(ranges.size());
    for (int i = 0; i < ranges.size(); i++) {
      int watch = i;
      ClientCall<WatchRequest, WatchResponse> stream =
          calls.stream(
              KvServiceGrpc.getWatchMethod(),
              response -> watchers.onResponse(watch, revisionsOf(response)),
              watchers::onFailure);
      stream.sendMessage(watchOf(ranges.get(i), startRevision));
      stream.halfClose();
      watchers.add(stream);
    }
    return watchers;
  }

  @Override
  public CompletableFuture<?> listWithoutReading(KeyRange range) {
    return calls.unread(KvServiceGrpc.getListMethod(), listOf(range));
  }

  @Override
  public CompletableFuture<?> watchWithoutReading(KeyRange range) {
    return calls.unread(KvServiceGrpc.getWatchMethod(), watchOf(range, NOW));
  }

  @Override
  public void close() {
    calls.close();
  }

  private static List<Long> revisionsOf(WatchResponse response) {
    return response.getEventsList().stream().map(event -> event.getEntry().getModIndex()).toList();
  }

  private static ListRequest listOf(KeyRange range) {
    return ListRequest.newBuilder()
        .setFrom(range.from())
        .setTo(range.to())
        .setPageSize(MAX_PAGE_SIZE)
        .build();
  }

  private static WatchRequest watchOf(KeyRange range, long startRevision) {
    return WatchRequest.newBuilder()
        .setFrom(range.from())
        .setTo(range.to())
        .setFromIndex(startRevision)
        .build();
  }
}
