package raftkv.simulation.client;

import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.RequestKind;
import raftkv.client.session.Step;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.history.Call;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.TraceEvent;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;

/** The reads of one client. */
final class ClientReads {
  /** Below, near and above the interval at which a node dates its state. */
  private static final List<Long> BOUNDS_MILLIS = List.of(10L, 300L, 2_000L);

  private static final Call LOOK = new Call.Get();
  private static final KeyRange ALL = KeyRange.prefix(Bytes.EMPTY);
  private static final RangeQuery FIRST_PAGE = RangeQuery.page(ALL, 16, false, false);
  private static final RangeQuery COUNT =
      new RangeQuery(
          ALL, 0, RangeQuery.Order.BY_KEY, RangeQuery.Filter.NONE, RangeQuery.Content.COUNT);

  private final SimClient client;

  ClientReads(SimClient client) {
    this.client = client;
  }

  void begin() {
    long draw = client.draw(1, 100);
    String key = client.drawKey();
    RangeQuery one = RangeQuery.all(KeyRange.only(PlannedWrite.bytes(key)));
    if (draw <= 80) {
      new Read(key, draw <= 60 ? Kind.GET : Kind.STALE, one).begin();
    } else {
      new Read(key, Kind.LOOK, draw <= 90 ? FIRST_PAGE : COUNT).begin();
    }
  }

  private record Seen(RangeResult range) implements Reply.Sized {
    /** The entry that a get found, or null. */
    @Nullable KvEntry entry() {
      return range.entries().isEmpty() ? null : range.entries().get(0);
    }

    @Override
    public long sizeBytes() {
      return Reply.sizeOf(range.entries());
    }
  }

  private enum Kind {
    GET,
    STALE,
    LOOK
  }

  /** A read that has not ended. */
  private final class Read implements PendingRequest.Completion {
    private final Kind kind;
    private final RangeQuery query;
    private final AnswerChecker.SentRequest asked;
    private final long request = client.nextRequest();

    /** Half of the reads are first sent to a random node, since followers answer reads as well. */
    private final int firstEndpoint = client.draw(0, 1) == 0 ? -1 : client.anyEndpoint();

    /** Half of the stale reads require the state after the last known write. */
    private final long minIndex;

    private final long boundNanos =
        BOUNDS_MILLIS.get((int) (request % BOUNDS_MILLIS.size())) * Timeline.MILLI;

    Read(String key, Kind kind, RangeQuery query) {
      this.kind = kind;
      this.query = query;
      this.asked = client.asked(key, LOOK);
      this.minIndex = client.draw(0, 1) * client.shared().answers().acknowledgedIndex();
    }

    void begin() {
      client.launch(RequestKind.READ, this::send, this);
    }

    private void send(int copy, int endpoint, long timeoutNanos, BiConsumer<Integer, Reply> reply) {
      int to = copy == 1 && firstEndpoint >= 0 ? firstEndpoint : endpoint;
      client.traced(TraceEvent.ASKED, copy, request, to + 1);
      client
          .shared()
          .network()
          .scan(
              to,
              consistency(),
              /* needsHistory= */ false,
              (view, leases) -> Serialized.draft(view.range(query, 0)).map(Seen::new),
              timeoutNanos,
              answer -> reply.accept(to, answer));
    }

    private ReadRequest.Consistency consistency() {
      return kind == Kind.STALE
          ? new ReadRequest.Stale(minIndex, boundNanos)
          : new ReadRequest.Linearizable();
    }

    @Override
    public void answered(Reply.Answered answer) {
      client.traced(TraceEvent.ANSWERED, request, 0, answer.index());
      boolean follower = answer.sighting().leaderId() != answer.sighting().nodeId();
      AnswerChecker answers = client.shared().answers();
      Seen seen = (Seen) answer.result();
      if (kind == Kind.LOOK) {
        answers.saw(asked, model -> model.seen(query, answer.index(), seen.range()));
      } else {
        answers.saw(asked, seen.entry(), answer.index());
      }
      if (kind == Kind.STALE) {
        client.shared().eventCounts().count(EventCounts.Kind.STALE_READ);
        NodeId node = new NodeId(answer.sighting().nodeId());
        answers.staleReadAnswered(node, answer.index(), minIndex);
        answers.boundedReadAnswered(asked, answer.index(), boundNanos);
        answers.done();
        return;
      }
      client.shared().eventCounts().count(EventCounts.Kind.READ_ON_FOLLOWER, follower ? 1 : 0);
      if (kind == Kind.GET) {
        answers.read(asked, PlannedWrite.valueOf(seen.entry()), answer.index());
      } else {
        answers.readAnswered(asked, answer.index());
        answers.done();
      }
    }

    @Override
    public void finished(Step.Finish finish) {
      client.traced(TraceEvent.GAVE_UP, request, finish.outcome().ordinal(), 1);
    }

    @Override
    public void openSession(long sessionStart) {
      throw new IllegalStateException("reads have no session");
    }
  }
}
