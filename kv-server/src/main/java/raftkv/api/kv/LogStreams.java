package raftkv.api.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ServerCallStreamObserver;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.api.ApiServer;
import raftkv.api.GuardedCall;
import raftkv.api.InvalidRequest;
import raftkv.api.TimeMarks;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.AppliedEntries;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.ports.StateHash;
import raftkv.proto.kv.v1.FollowLogRequest;
import raftkv.proto.kv.v1.FollowLogResponse;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.service.Allowance;
import raftkv.state.ArchivedEntries;
import raftkv.state.KvStateMachine;

/**
 * The method {@code FollowLog}. A stream marks the applied index five times a second, after a
 * linearizable read, and sends the entries up to each mark. So it adds nothing to the path of a
 * write, and a node that has lost contact with the cluster cannot appear current: it sends what it
 * has applied, without a time, and ends the stream.
 *
 * <p>The guards check the caller's rights again before each message. Owned by the loop.
 */
final class LogStreams {
  /** Each holds at most one page outside the outbound budget, while it waits for its share. */
  private static final int MAX_STREAMS = 4;

  private static final long MARK_NANOS = 200_000_000L;

  /** A client that reads nothing for this many marks, a minute, gives up its place. */
  private static final int MAX_SILENT_MARKS = 300;

  private static final long READ_NANOS = 1_000_000_000L;

  /** While a client is further behind, it gets no new marks. It loses times, but no entries. */
  private static final int MAX_MARKS = TimeMarks.CAPACITY + 4_096;

  private final Requests requests;
  private final KvStateMachine machine;
  private final EventLoop loop;
  private final DataRequests data;
  private final LongSupplier wallMillis;
  private final TimeMarks pastTimes;
  private final ApiServer.OpenCalls open;

  /** The time is 0 if the node could not confirm that it is current. */
  private record Mark(long index, @Nullable StateHash hash, long timeMillis) {}

  LogStreams(ApiServer.Node node, DataRequests data, ApiServer.OpenCalls open) {
    this.open = open;
    this.requests = node.requests();
    this.machine = node.machine();
    this.loop = node.loop();
    this.data = data;
    this.pastTimes = node.timeMarks();
    this.wallMillis = node.health().local()::wallMillis;
  }

  /** Starts a stream, inside the call's handler. */
  void open(FollowLogRequest request, ServerCallStreamObserver<FollowLogResponse> client) {
    open.logStreams++;
    Stream stream = new Stream(request.getAfterIndex(), client);
    client.setOnCancelHandler(stream::close);
    client.setOnCloseHandler(stream::close);
    client.setOnReadyHandler(() -> stream.run(stream::next));
    stream.run(() -> {
      InvalidRequest.unlessNumber(request.getAfterIndex(), "after_index");
      if (open.logStreams > MAX_STREAMS) {
        stream.refuse(Refusal.overloaded("concurrent log streams"));
      } else {
        stream.check();
      }
    });
  }

  private static ByteString withoutSecrets(List<LogEntry> entries) {
    ByteBuffer all = ByteBuffer.allocate(entries.stream().mapToInt(LogEntry::sizeBytes).sum());
    for (LogEntry entry : entries) {
      Bytes encoded = ArchivedEntries.redact(entry).encoded();
      all.put(encoded.array(), encoded.offset(), encoded.length());
    }
    return UnsafeByteOperations.unsafeWrap(all.array());
  }

  private final class Stream {
    private final ServerCallStreamObserver<FollowLogResponse> client;
    private final Allowance allowance = GuardedCall.current().allowance();
    private final Deque<Mark> marks = new ArrayDeque<>();
    private long sentIndex;
    private int silentMarks;

    /** Ends the stream once the remaining marks are sent. */
    private @Nullable Refusal ending;

    private boolean started;
    private boolean busy;
    private boolean closed;

    Stream(long afterIndex, ServerCallStreamObserver<FollowLogResponse> client) {
      this.sentIndex = afterIndex;
      this.client = client;
    }

    /** A fault fails the call, and not the node. */
    void run(Runnable step) {
      try {
        if (!closed) {
          step.run();
        }
      } catch (RuntimeException fault) {
        fail(data.errors().ofFailure(fault));
      }
    }

    private <T> Consumer<Outcome<T>> then(Consumer<Outcome<T>> step) {
      return outcome -> run(() -> step.accept(outcome));
    }

    void check() {
      if (++silentMarks > MAX_SILENT_MARKS) {
        refuse(Refusal.notReady("the client has stopped reading the log"));
      } else if (ending != null) {
        checkLater();
      } else {
        read(new ReadRequest.Linearizable(), this::onLinearizableRead);
      }
    }

    private void checkLater() {
      loop.schedule(() -> run(this::check), MARK_NANOS);
    }

    private void read(ReadRequest.Consistency consistency, Consumer<Outcome<Long>> step) {
      requests.read(new ReadRequest(consistency, loop.nowNanos() + READ_NANOS), then(step));
    }

    private void onLinearizableRead(Outcome<Long> read) {
      Refusal refusal = read.refusal();
      if (refusal != null) {
        read(new ReadRequest.Stale(0, 0), stale -> onStaleRead(stale, refusal));
      } else if (machine.appliedIndex() < sentIndex) {
        refuse(Refusal.futureIndex(sentIndex, machine.appliedIndex()));
      } else {
        // Rounded up, so that no write of the mark is later than its time.
        mark(wallMillis.getAsLong() + 1);
      }
    }

    private void onStaleRead(Outcome<Long> read, Refusal notCurrent) {
      if (read.refusal() != null || sentIndex == 0 || machine.appliedIndex() <= sentIndex) {
        refuse(notCurrent);
      } else {
        ending = notCurrent;
        mark(0);
      }
    }

    private void mark(long timeMillis) {
      if (sentIndex == 0) {
        sentIndex = machine.appliedIndex();
      }
      if (marks.size() < MAX_MARKS) {
        marks.add(new Mark(machine.appliedIndex(), machine.hash(), timeMillis));
      }
      checkLater();
      next();
    }

    /** Reads the next page once the previous one has left. */
    void next() {
      Mark mark = marks.peek();
      if (mark == null && ending != null) {
        refuse(ending);
      } else if (mark != null && !busy && client.isReady()) {
        busy = true;
        long through = started ? mark.index() : sentIndex;
        requests.readLog(sentIndex, through, then(page -> onPage(page, mark)));
      }
    }

    private void onPage(Outcome<AppliedEntries> outcome, Mark mark) {
      if (outcome.refusal() != null) {
        refuse(outcome.refusal());
        return;
      }
      AppliedEntries page = outcome.get();
      long index = sentIndex + page.entries().size();
      FollowLogResponse.Builder message =
          FollowLogResponse.newBuilder().setEntries(withoutSecrets(page.entries())).setIndex(index);
      if (!started) {
        message.setHeader(data.header());
      }
      if (!started && page.continues()) {
        addPastMarks(mark.index());
      }
      boolean atMark = started && index == mark.index();
      StateHash hash = atMark && mark.hash() != null ? mark.hash() : page.hash();
      message.setStateHash(hash == null ? "" : hash.toString());
      send(message.setTimeMs(atMark ? mark.timeMillis() : 0).build(), mark);
    }

    /** Gives times to the entries that the client missed while it was away. */
    private void addPastMarks(long beforeIndex) {
      List<TimeMarks.Mark> past = pastTimes.between(sentIndex, beforeIndex);
      for (int i = past.size() - 1; i >= 0; i--) {
        marks.addFirst(new Mark(past.get(i).index(), null, past.get(i).millis() + 1));
      }
    }

    private void send(FollowLogResponse message, Mark mark) {
      int bytes = message.getSerializedSize();
      if (!allowance.tryReserve(bytes)) {
        allowance.whenAvailable(bytes, () -> run(() -> send(message, mark)));
        return;
      }
      client.onNext(message);
      if (started && message.getIndex() == mark.index()) {
        marks.remove();
      }
      sentIndex = message.getIndex();
      silentMarks = 0;
      started = true;
      busy = false;
      run(this::next);
    }

    void refuse(Refusal refusal) {
      fail(data.errors().of(refusal, requests::header));
    }

    private void fail(RuntimeException error) {
      if (!closed) {
        close();
        client.onError(error);
      }
    }

    void close() {
      if (!closed) {
        closed = true;
        open.logStreams--;
      }
    }
  }
}
