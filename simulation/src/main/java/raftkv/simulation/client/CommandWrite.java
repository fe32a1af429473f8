package raftkv.simulation.client;

import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.Step;
import raftkv.raft.Bytes;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.history.Call;
import raftkv.simulation.trace.TraceEvent;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Rejection;
import raftkv.state.model.RequestIdentity;

/**
 * A write of any command that is not part of the history of a single key. It is repeated by the
 * production rules until its outcome is known, and its answer has to be the one in the log.
 */
final class CommandWrite implements PendingRequest.Completion {
  private static final Call NO_CALL = new Call.Get();

  /** Builds the command. Each copy carries the identity anew. */
  interface Command {
    KvCommand with(@Nullable RequestIdentity identity);
  }

  private final SimClient client;
  private final Command command;
  private final Consumer<KvAnswer.@Nullable Result> ended;
  private final long request;
  private final AnswerChecker.SentRequest asked;
  private WriteIdentity identity;
  private @Nullable PendingRequest pendingRequest;

  /** Whether copies were sent whose results {@link PendingRequest} does not see. */
  private boolean extraCopies;

  /**
   * A write that is not sent yet.
   *
   * @param ended receives the result; null if the command was refused or its outcome is unknown
   */
  CommandWrite(SimClient client, Command command, Consumer<KvAnswer.@Nullable Result> ended) {
    this.client = client;
    this.command = command;
    this.ended = ended;
    this.request = client.nextRequest();
    this.identity = client.sessions().next();
    this.asked = client.asked(command.with(null).kind() + " " + request, NO_CALL);
  }

  void begin() {
    pendingRequest = client.launch(client.sessions().kind(), this::send, this);
    boolean several = client.draw(1, 1_000) <= client.behavior().copiesRate();
    if (several && identity.requestIdentity() != null) {
      extraCopies = true;
      client.sendCopy(encoded(), client.anyEndpoint());
      client.sendCopy(encoded(), client.anyEndpoint());
    }
  }

  private Bytes encoded() {
    return CommandCodec.encode(command.with(identity.requestIdentity()));
  }

  private void send(int copy, int endpoint, long timeoutNanos, BiConsumer<Integer, Reply> reply) {
    client.traced(TraceEvent.ASKED, copy, request, endpoint + 1);
    Bytes encoded = encoded();

    client
        .shared()
        .network()
        .write(endpoint, encoded, timeoutNanos, answer -> reply.accept(endpoint, answer));
  }

  @Override
  public void answered(Reply.Answered answer) {
    KvAnswer.Result result = (KvAnswer.Result) answer.result();
    client.traced(TraceEvent.ANSWERED, request, 1, result.index());
    client.shared().answers().applied(asked, result, identity.name());
    remember();
    identity.settle(true);
    ended.accept(result);
  }

  @Override
  public void finished(Step.Finish finish) {
    Outcome outcome = finish.outcome();
    client.traced(TraceEvent.GAVE_UP, request, outcome.ordinal(), 0);
    boolean certain = outcome == Outcome.NOT_APPLIED && !extraCopies;
    if (certain) {
      client.shared().answers().refused(asked, identity.name(), encoded());
    } else {
      client.shared().eventCounts().count(EventCounts.Kind.OUTCOME_UNKNOWN);
      client.shared().answers().unknown(asked, identity.name());
    }
    CopyFailure last = finish.last();
    boolean simple = identity instanceof WriteIdentity.Simple;
    if (simple && last != null && last.reason().equals("SESSION_EXPIRED")) {
      client.sessions().open(last.index());
    }
    if (!certain || isRejected(last)) {
      remember();
    }
    identity.settle(certain || outcome == Outcome.APPLIED);
    ended.accept(null);
  }

  /**
   * Whether the state did not allow the command. Then it never allows a copy (safety rule 4.11).
   */
  private static boolean isRejected(@Nullable CopyFailure last) {
    return last != null
        && Arrays.stream(Rejection.Reason.values())
            .anyMatch(reason -> reason.name().equals(last.reason()));
  }

  private void remember() {
    if (identity.requestIdentity() != null) {
      client.remember(encoded());
    }
  }

  @Override
  public void openSession(long sessionStart) {
    identity.settle(true);
    client.sessions().open(sessionStart);
    identity = client.sessions().next();
    PendingRequest waiting = pendingRequest;
    if (waiting != null) {
      waiting.resume();
    }
  }
}
