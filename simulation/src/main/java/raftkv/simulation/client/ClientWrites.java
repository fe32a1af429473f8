package raftkv.simulation.client;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.RequestKind;
import raftkv.client.session.Step;
import raftkv.raft.Bytes;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.history.Call;
import raftkv.simulation.trace.TraceEvent;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;

/** The writes of one client. */
final class ClientWrites {
  private static final int CANCELLED_OF_100 = 40;

  /** One of this many requests is cancelled long after its answer. */
  private static final int CANCELLED_LATER = 4;

  private final SimClient client;
  private long values;

  ClientWrites(SimClient client) {
    this.client = client;
  }

  void begin() {
    String key = client.drawKey();
    new Write(new PlannedWrite(key, drawCall(key)), client.sessions().next()).begin();
  }

  private Call drawCall(String key) {
    long draw = client.draw(1, 100);
    if (draw <= 60) {
      return new Call.Put(newValue());
    }
    if (draw <= 85) {
      return new Call.CompareAndSet(client.shared().answers().lastSeen(key), newValue());
    }
    AnswerChecker.Stored stored = client.shared().answers().lastStored(key);
    return draw <= 90 || stored == null
        ? new Call.Delete()
        : new Call.DeleteStored(stored.value(), stored.index());
  }

  /**
   * A write without an identity has a unique value, by which it is found in the log. Of the others,
   * one in four has a value that other writes store as well.
   */
  private String newValue() {
    String value = client.number() + "." + ++values;
    if (values % 4 == 0 && client.sessions().kind() != RequestKind.ONCE) {
      value = PlannedWrite.SHARED.repeat(value.length());
    }
    int missing = client.behavior().valueBytes() - value.length();
    return client.maybeLarge(missing > 0 ? value + " ".repeat(missing) : value);
  }

  /** A write that has not ended. */
  private final class Write implements PendingRequest.Completion {
    private final PlannedWrite planned;
    private final AnswerChecker.SentRequest asked;
    private final long request = client.nextRequest();
    private WriteIdentity identity;
    private @Nullable PendingRequest pendingRequest;

    /** Whether copies were sent whose results {@link PendingRequest} does not see. */
    private boolean extraCopies;

    Write(PlannedWrite planned, WriteIdentity identity) {
      this.planned = planned;
      this.identity = identity;
      this.asked = client.asked(planned.key(), planned.call());
    }

    void begin() {
      pendingRequest = client.launch(client.sessions().kind(), this::send, this);
      boolean several = client.draw(1, 1_000) <= client.behavior().copiesRate();
      if (several && identity.requestIdentity() != null) {
        extraCopies = true;
        Bytes command = planned.encode(identity.requestIdentity());
        client.sendCopy(command, client.anyEndpoint());
        client.sendCopy(command, client.anyEndpoint());
      }
    }

    private void send(int copy, int endpoint, long timeoutNanos, BiConsumer<Integer, Reply> reply) {
      client.traced(TraceEvent.ASKED, copy, request, endpoint + 1);
      RequestIdentity stamp = identity.requestIdentity();
      Bytes command = planned.encode(stamp);
      client
          .shared()
          .network()
          .write(endpoint, command, timeoutNanos, answer -> reply.accept(endpoint, answer));
    }

    @Override
    public void answered(Reply.Answered answer) {
      KvAnswer.Result result = (KvAnswer.Result) answer.result();
      client.traced(TraceEvent.ANSWERED, request, 1, result.index());
      client.shared().answers().wrote(asked, planned.read(result), result.index(), identity.name());
      remember();
      identity.settle(true);
    }

    private void remember() {
      RequestIdentity stamp = identity.requestIdentity();
      if (stamp != null) {
        // A late copy may lack the session's start (ADR 133).
        client.remember(planned.encode(request % 2 == 0 ? stamp : stamp.withSessionStart(0)));
        if (request % CANCELLED_LATER == 0) {
          client.remember(CommandCodec.encode(new Cancel(stamp)));
        }
      }
    }

    @Override
    public void finished(Step.Finish finish) {
      Outcome outcome = finish.outcome();
      client.traced(TraceEvent.GAVE_UP, request, outcome.ordinal(), 0);
      CopyFailure last = finish.last();
      boolean sealed = last != null && last.reason().equals("CANCELLED_BY_CLIENT");
      boolean certain = outcome == Outcome.NOT_APPLIED && (!extraCopies || sealed);
      boolean simple = identity instanceof WriteIdentity.Simple;
      if (simple && last != null && last.reason().equals("SESSION_EXPIRED")) {
        client.sessions().open(last.index());
      }
      if (!certain) {
        onUnknown();
      } else {
        client
            .shared()
            .answers()
            .refused(asked, identity.name(), planned.encode(identity.requestIdentity()));
      }
      identity.settle(certain || outcome == Outcome.APPLIED);
    }

    private void onUnknown() {
      client.shared().eventCounts().count(EventCounts.Kind.OUTCOME_UNKNOWN);
      if (identity.requestIdentity() != null && client.draw(1, 100) <= CANCELLED_OF_100) {
        new Cancellation(this).begin();
      } else {
        client.shared().answers().unknown(asked, identity.name());
        remember();
      }
    }

    @Override
    public void openSession(long sessionStart) {
      AnswerChecker.Named abandoned = identity.name();
      if (extraCopies && abandoned != null) {
        // One of them may have taken effect before the session was evicted.
        client.shared().answers().decideByLog(asked, abandoned);
      }
      identity.settle(true);
      // Another request may have opened a new session already; a further one does no harm.
      client.sessions().open(sessionStart);
      identity = client.sessions().next();
      PendingRequest waiting = pendingRequest;
      if (waiting != null) {
        waiting.resume();
      }
    }
  }

  /** Cancels a request of unknown outcome, unless it has taken effect (safety rule 4.6). */
  private final class Cancellation implements PendingRequest.Completion {
    private final Write write;
    private final RequestIdentity identity;

    Cancellation(Write write) {
      this.write = write;
      RequestIdentity stamp = write.identity.requestIdentity();
      if (stamp == null) {
        throw new IllegalStateException("only a request with an identity can be cancelled");
      }
      this.identity = stamp;
    }

    void begin() {
      client.launch(RequestKind.WRITE_WITH_GIVEN_ID, this::send, this);
    }

    private void send(int copy, int endpoint, long timeoutNanos, BiConsumer<Integer, Reply> reply) {
      Bytes command = CommandCodec.encode(new Cancel(identity));
      client
          .shared()
          .network()
          .write(endpoint, command, timeoutNanos, answer -> reply.accept(endpoint, answer));
    }

    @Override
    public void answered(Reply.Answered answer) {
      RequestOutcome outcome = ((Cancel.Done) answer.result()).outcome();
      client.traced(TraceEvent.ANSWERED, write.request, 2, outcome.index());
      KvAnswer.Result stored = outcome.answer();
      if (outcome.kind() == RequestOutcome.Kind.NOT_APPLIED) {
        client.shared().answers().done();
        client.sendCopy(write.planned.encode(identity), client.anyEndpoint());
      } else if (stored != null) {
        AnswerChecker.Named name = new AnswerChecker.Named(identity.clientId(), identity.seqNum());
        client
            .shared()
            .answers()
            .wrote(write.asked, write.planned.read(stored), stored.index(), name);
      } else {
        client.shared().answers().unknown(write.asked, write.identity.name());
      }
      client.remember(write.planned.encode(identity));
    }

    @Override
    public void finished(Step.Finish finish) {
      client.shared().answers().unknown(write.asked, write.identity.name());
      client.remember(write.planned.encode(identity));
    }

    @Override
    public void openSession(long sessionStart) {
      throw new IllegalStateException("a cancel uses the identity of the cancelled request");
    }
  }
}
