package raftkv.api.etcd;

import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.util.List;
import raftkv.api.Call;
import raftkv.api.GuardedCall;
import raftkv.errors.Refusal;
import raftkv.node.contract.RequestDeadline;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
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
 * A response of {@code KV/Range} that is too large for the outbound budget (ADR 49). On the wire it
 * is one message, whose size the first read has computed. Its entries are then read like those of a
 * {@link RangeStream}: in pages at one revision, each when the previous one has left.
 *
 * <p>So a reader holds one page, and neither a capture of the state nor a value file. If the
 * revision is compacted meanwhile, or a value is damaged, the call fails in mid-message. Owned by
 * the loop.
 */
final class PacedRange implements Responder<PacedRange.Page> {
  /** gRPC's prefix of a message: a flag for compression, and the length. */
  private static final int PREFIX_BYTES = 5;

  /**
   * What the first read has found.
   *
   * @param summary the response's fields except for its entries
   * @param bytes the size of the whole response
   */
  record Plan(
      RangeQuery query,
      long revision,
      boolean keysOnly,
      WireMessage summary,
      long entries,
      long bytes) {
    /** Keeps none of the entries. */
    static Plan of(
        RangeRequest request,
        RangeQuery query,
        RangeResult range,
        ResponseHeader header,
        long bytes) {
      RangeResult counts = new RangeResult(List.of(), range.count(), range.hasMore());
      return new Plan(
          query,
          request.getRevision() > 0 ? request.getRevision() : header.getRevision(),
          request.getKeysOnly(),
          RangeResponses.range(counts, false, header),
          range.entries().size(),
          bytes);
    }
  }

  /** Some entries of the response, and the query for those after them. */
  record Page(WireMessage fields, int entries, RangeQuery rest) {}

  private final EtcdNode node;
  private final Call<?> call;
  private final GuardedCall<?, ?> guarded;
  private final Plan plan;
  private long unsentEntries;
  private long unsentBytes;

  PacedRange(EtcdNode node, Call<?> call, GuardedCall<?, ?> guarded, Plan plan) {
    this.node = node;
    this.call = call;
    this.guarded = guarded;
    this.plan = plan;
    this.unsentEntries = plan.entries;
    this.unsentBytes = plan.bytes;
  }

  void start() {
    if (plan.bytes > Integer.MAX_VALUE) {
      call.refuse(Refusal.responseTooLarge(plan.bytes, Integer.MAX_VALUE));
    } else if (guarded.isOpen()) {
      byte[] prefix = ByteBuffer.allocate(PREFIX_BYTES).putInt(1, (int) plan.bytes).array();
      guarded.sendHeaders(new Metadata());
      guarded.sendPart(Bytes.wrap(prefix), () -> call.run(() -> send(plan.summary, plan.query)));
    }
  }

  private void send(WireMessage fields, RangeQuery rest) {
    unsentBytes -= fields.size();
    Check.that(
        unsentEntries == 0 ? unsentBytes == 0 : unsentBytes > 0,
        "a revision's entries never change");
    if (guarded.isOpen()) {
      guarded.sendPart(fields.toBytes(), () -> call.run(() -> onWritten(rest)));
    }
  }

  private void onWritten(RangeQuery rest) {
    if (unsentEntries == 0) {
      guarded.close(Status.OK, new Metadata());
    } else if (guarded.isOpen()) {
      RangeQuery next = rest.withLimit(Math.min(unsentEntries, RangeStream.PAGE_KEYS));
      node.scan(
          true,
          node.requests.nowNanos() + RequestDeadline.DEFAULT_NANOS,
          Permit.read(next.range()),
          this,
          (view, header) -> page(view, next));
    }
  }

  private Draft<Page> page(ReadView view, RangeQuery query) throws Rejection {
    RangeResult page = view.page(query, plan.revision, RangeStream.PAGE_BYTES);
    List<KvEntry> entries = page.entries();
    return RangeResponses.kvs(entries, plan.keysOnly)
        .reading(plan.keysOnly ? List.of() : entries)
        .map(fields -> new Page(fields, entries.size(), query.after(page.lastKey())));
  }

  @Override
  public void succeed(Page page) {
    unsentEntries -= page.entries;
    send(page.fields, page.rest);
  }

  /**
   * Go's client reports any status in mid-message as an unexpected EOF, and gives up. After a lost
   * connection it retries, and gets a newer revision or the error. Only damage would recur.
   */
  @Override
  public void refuse(Refusal refusal) {
    if (refusal.reason() == Refusal.Reason.VALUE_DAMAGED) {
      call.refuse(refusal);
    } else {
      guarded.reset(refusal.sentence());
    }
  }

  @Override
  public void fail(RuntimeException failure) {
    call.fail(failure);
  }

  @Override
  public Credentials credentials() {
    return call.credentials();
  }

  @Override
  public long sizeOf(Page page) {
    return page.fields.size();
  }

  @Override
  public long requestBytes() {
    return call.requestBytes();
  }

  @Override
  public Allowance allowance() {
    return call.allowance();
  }
}
