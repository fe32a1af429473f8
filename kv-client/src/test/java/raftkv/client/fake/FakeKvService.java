package raftkv.client.fake;

import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import raftkv.proto.kv.v1.CompareAndSetRequest;
import raftkv.proto.kv.v1.CompareAndSetResponse;
import raftkv.proto.kv.v1.CountRequest;
import raftkv.proto.kv.v1.CountResponse;
import raftkv.proto.kv.v1.DeleteRangeRequest;
import raftkv.proto.kv.v1.DeleteRangeResponse;
import raftkv.proto.kv.v1.DeleteRequest;
import raftkv.proto.kv.v1.DeleteResponse;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.GetResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.LeaseGrantRequest;
import raftkv.proto.kv.v1.LeaseGrantResponse;
import raftkv.proto.kv.v1.LeaseInfoRequest;
import raftkv.proto.kv.v1.LeaseInfoResponse;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;
import raftkv.proto.kv.v1.LeaseKeepAliveResponse;
import raftkv.proto.kv.v1.LeaseRevokeRequest;
import raftkv.proto.kv.v1.LeaseRevokeResponse;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.ListResponse;
import raftkv.proto.kv.v1.PipelineRequest;
import raftkv.proto.kv.v1.PipelineResponse;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.PutResponse;
import raftkv.proto.kv.v1.RequestOutcome;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.proto.kv.v1.TxnResponse;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;

/** The key-value service of a fake node, which uses the shared store. */
final class FakeKvService extends KvServiceGrpc.KvServiceImplBase {
  private final FakeNode node;
  private final FakeStore store;

  FakeKvService(FakeNode node) {
    this.node = node;
    this.store = node.cluster().store();
  }

  @Override
  public StreamObserver<PipelineRequest> pipeline(StreamObserver<PipelineResponse> observer) {
    return node.opened(new FakePipeline(this, observer));
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> observer) {
    node.onData(request, () -> store.put(request, node.header()), observer);
  }

  @Override
  public void delete(DeleteRequest request, StreamObserver<DeleteResponse> observer) {
    node.onData(request, () -> store.delete(request, node.header()), observer);
  }

  @Override
  public void compareAndSet(
      CompareAndSetRequest request, StreamObserver<CompareAndSetResponse> observer) {
    node.onData(request, () -> store.compareAndSet(request, node.header()), observer);
  }

  @Override
  public void get(GetRequest request, StreamObserver<GetResponse> observer) {
    if (request.getKey().equals("who-leads")) {
      node.onLeaderQuestion(() -> get(request), observer);
      return;
    }
    node.onData(request, () -> get(request), observer);
  }

  private GetResponse get(GetRequest request) {
    List<Entry> found = store.entries(FakeRange.of(request.getKey()), request.getAtIndex());
    GetResponse.Builder answer =
        GetResponse.newBuilder().setHeader(node.header()).setAtIndex(request.getAtIndex());
    return found.isEmpty()
        ? answer.setFound(false).build()
        : answer.setFound(true).setEntry(found.get(0)).build();
  }

  @Override
  public void list(ListRequest request, StreamObserver<ListResponse> observer) {
    node.onData(request, () -> list(request), observer);
  }

  private ListResponse list(ListRequest request) {
    int size = request.getPageSize() == 0 ? 100 : request.getPageSize();
    FakeRange keys = FakeRange.of(request.getPrefix(), request.getFrom(), request.getTo());
    List<Entry> all = new ArrayList<>(store.entries(keys, request.getAtIndex()));
    if (request.getReverse()) {
      Collections.reverse(all);
    }
    String last = request.getPageToken();
    int sign = request.getReverse() ? -1 : 1;
    List<Entry> rest =
        all.stream()
            .filter(
                entry -> last.isEmpty() || Integer.signum(entry.getKey().compareTo(last)) == sign)
            .toList();
    List<Entry> page = rest.subList(0, Math.min(size, rest.size()));
    long index = request.getAtIndex() == 0 ? store.index() : request.getAtIndex();
    ListResponse.Builder answer =
        ListResponse.newBuilder().setHeader(node.header()).setIndex(index);
    for (Entry entry : page) {
      answer.addEntries(request.getKeysOnly() ? entry.toBuilder().clearData().build() : entry);
    }
    return rest.size() > page.size()
        ? answer.setNextPageToken(page.get(page.size() - 1).getKey()).build()
        : answer.build();
  }

  @Override
  public void count(CountRequest request, StreamObserver<CountResponse> observer) {
    node.onData(
        request,
        () ->
            CountResponse.newBuilder()
                .setHeader(node.header())
                .setCount(count(request))
                .setIndex(store.index())
                .build(),
        observer);
  }

  private int count(CountRequest request) {
    FakeRange keys = FakeRange.of(request.getPrefix(), request.getFrom(), request.getTo());
    return store.entries(keys, request.getAtIndex()).size();
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
    if (request.equals(TxnRequest.getDefaultInstance())) {
      node.onLeaderQuestion(TxnResponse.newBuilder().setHeader(node.header())::build, observer);
      return;
    }
    node.onData(request, () -> store.txn(request, node.header()), observer);
  }

  @Override
  public void deleteRange(
      DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
    node.onData(request, () -> store.deleteRange(request, node.header()), observer);
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
    node.onData(request, () -> store.grant(request, node.header()), observer);
  }

  @Override
  public void leaseRevoke(
      LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
    node.onData(request, () -> store.revoke(request, node.header()), observer);
  }

  @Override
  public void leaseKeepAlive(
      LeaseKeepAliveRequest request, StreamObserver<LeaseKeepAliveResponse> observer) {
    node.onData(
        request,
        () ->
            LeaseKeepAliveResponse.newBuilder()
                .setHeader(node.header())
                .setTtlMs(store.ttlMillis(request.getLeaseId()))
                .build(),
        observer);
  }

  @Override
  public void leaseInfo(LeaseInfoRequest request, StreamObserver<LeaseInfoResponse> observer) {
    node.onData(request, () -> leaseInfo(request.getLeaseId()), observer);
  }

  private LeaseInfoResponse leaseInfo(long lease) {
    List<Entry> keys =
        store.entries("").stream().filter(entry -> entry.getLeaseId() == lease).toList();
    return LeaseInfoResponse.newBuilder()
        .setHeader(node.header())
        .setTtlMs(store.ttlMillis(lease))
        .setRemainingMs(store.ttlMillis(lease))
        .setKeyCount(keys.size())
        .addAllEntries(keys)
        .build();
  }

  @Override
  public void watch(WatchRequest request, StreamObserver<WatchResponse> observer) {
    node.onWatch(new FakeWatch(node, request, observer));
  }

  @Override
  public void getRequestOutcome(
      GetRequestOutcomeRequest request, StreamObserver<GetRequestOutcomeResponse> observer) {
    node.onData(request, () -> outcome(request), observer);
  }

  private GetRequestOutcomeResponse outcome(GetRequestOutcomeRequest request) {
    GetRequestOutcomeResponse.Builder answer =
        GetRequestOutcomeResponse.newBuilder().setHeader(node.header());
    if (store.hasForgotten(request.getClientId(), request.getSeqNum())) {
      return answer.setOutcome(RequestOutcome.REQUEST_OUTCOME_EXPIRED).build();
    }
    Object stored = store.answer(request.getClientId(), request.getSeqNum());
    if (stored instanceof PutResponse put) {
      return answer
          .setOutcome(RequestOutcome.REQUEST_OUTCOME_APPLIED)
          .setIndex(put.getModIndex())
          .setPut(put)
          .build();
    }
    RequestOutcome unknown =
        request.getCancel()
            ? RequestOutcome.REQUEST_OUTCOME_NOT_APPLIED
            : RequestOutcome.REQUEST_OUTCOME_NOT_YET_APPLIED;
    return answer.setOutcome(unknown).build();
  }
}
