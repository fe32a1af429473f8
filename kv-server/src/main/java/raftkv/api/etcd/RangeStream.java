package raftkv.api.etcd;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.api.Call;
import raftkv.api.ErrorStatus;
import raftkv.api.GuardedCall;
import raftkv.errors.Refusal;
import raftkv.node.contract.RequestDeadline;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RangeStreamResponse;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.service.Allowance;
import raftkv.service.Draft;
import raftkv.service.Responder;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.Permit;
import raftkv.state.ReadView;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Rejection;

/**
 * One call of {@code KV/RangeStream}: the pages of a range at one revision. A page is read when the
 * previous one has left, and nothing is held in between. So a compaction of the revision fails the
 * stream, as in etcd. Owned by the loop.
 */
final class RangeStream implements Responder<RangeStream.Page> {
  static final int PAGE_KEYS = 1_000;
  static final int PAGE_BYTES = 512 << 10;

  /**
   * A message, and where the next one starts.
   *
   * @param next null after the last page
   */
  record Page(WireMessage message, @Nullable Position next) {}

  /**
   * How far the stream has come.
   *
   * @param header of the state that the first page saw
   */
  record Position(RangeQuery rest, long sent, ResponseHeader header) {}

  private final EtcdNode node;
  private final RangeRequest request;
  private final ServerCallStreamObserver<WireMessage> client;
  private final Allowance allowance = GuardedCall.current().allowance();
  private final Credentials credentials = GuardedCall.current().credentials();
  private @Nullable Position paused;

  RangeStream(EtcdNode node, RangeRequest request, StreamObserver<WireMessage> client) {
    this.node = node;
    this.request = request;
    this.client = (ServerCallStreamObserver<WireMessage>) client;
  }

  /** Reads the first page. Runs inside the handler; throws the error of a malformed request. */
  void start() {
    client.setOnCancelHandler(() -> paused = null);
    client.setOnReadyHandler(this::resume);
    RangeQuery query = KvMessages.query(request);
    if (!query.isSequential()) {
      throw new ErrorStatus(
              Status.Code.UNIMPLEMENTED,
              "NOT_STREAMABLE",
              "RangeStream sorts only by key and has no revision filters: use Range")
          .with("outcome", "NOT_APPLIED")
          .build();
    }
    node.scan(
        request.getSerializable(),
        Call.answerBy(node.requests.nowNanos()),
        Permit.read(query.range()),
        this,
        (view, header) -> page(view, new Position(query, 0, header)));
  }

  private void resume() {
    Position position = paused;
    if (position != null && client.isReady()) {
      paused = null;
      node.scan(
          true,
          node.requests.nowNanos() + RequestDeadline.DEFAULT_NANOS,
          Permit.read(position.rest.range()),
          this,
          (view, header) -> page(view, position));
    }
  }

  private Draft<Page> page(ReadView view, Position from) throws Rejection {
    long revision = request.getRevision() > 0 ? request.getRevision() : from.header.getRevision();
    view.requireReached(revision);
    long wanted = request.getLimit() > 0 ? request.getLimit() - from.sent : Long.MAX_VALUE;
    RangeResult page =
        view.page(from.rest.withLimit(Math.min(wanted, PAGE_KEYS)), revision, PAGE_BYTES);
    List<KvEntry> entries = page.entries();
    if (page.hasMore() && entries.size() < wanted) {
      return draft(
          RangeResponses.kvs(entries, request.getKeysOnly()),
          entries,
          new Position(from.rest.after(page.lastKey()), from.sent + entries.size(), from.header));
    }
    RangeResult last = new RangeResult(entries, from.sent + page.count(), page.hasMore());
    return draft(RangeResponses.range(last, request.getKeysOnly(), from.header), entries, null);
  }

  private Draft<Page> draft(WireMessage range, List<KvEntry> entries, @Nullable Position next) {
    return range
        .asField(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER)
        .reading(request.getKeysOnly() ? List.of() : entries)
        .map(message -> new Page(message, next));
  }

  @Override
  public void succeed(Page page) {
    client.onNext(page.message);
    paused = page.next;
    if (paused == null) {
      client.onCompleted();
    } else {
      resume();
    }
  }

  @Override
  public void refuse(Refusal refusal) {
    client.onError(EtcdErrors.of(refusal));
  }

  @Override
  public void fail(RuntimeException failure) {
    client.onError(node.errors.ofFailure(failure));
  }

  @Override
  public Credentials credentials() {
    return credentials;
  }

  @Override
  public long sizeOf(Page page) {
    return page.message.size();
  }

  @Override
  public long requestBytes() {
    return request.getSerializedSize();
  }

  @Override
  public Allowance allowance() {
    return allowance;
  }
}
