package raftkv.simulation.check;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violations;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;

/**
 * Checks that each (client_id, seq_num) takes effect at most once, that a cancelled one never does,
 * and that a duplicate gets the first answer. Unlike the server, it never forgets a session.
 */
final class ExactlyOnce {
  private static final String CHECKER = "exactly once";
  private static final long SEALED = 0;

  private record Request(Bytes clientId, long seqNum) {}

  private final Violations violations;
  private final EventCounts eventCounts;

  /** Index at which the request took effect, or {@link #SEALED}. */
  private final Map<Request, Long> effects = new HashMap<>();

  /** Requests that the state did not allow. Later copies are refused too (safety rule 4.11). */
  private final Set<Request> rejected = new HashSet<>();

  ExactlyOnce(Violations violations, EventCounts eventCounts) {
    this.violations = violations;
    this.eventCounts = eventCounts;
  }

  void applied(LogEntry entry, Bytes encodedAnswer) {
    if (entry.kind() != EntryKind.COMMAND) {
      return;
    }
    KvCommand command = CommandCodec.decode(entry.body());
    RequestIdentity identity = command.identity();
    if (identity == null) {
      return;
    }
    Request request = new Request(identity.clientId(), identity.seqNum());
    KvAnswer answer = AnswerCodec.decode(encodedAnswer);
    if (answer instanceof KvAnswer.Result result) {
      onResult(entry, request, result);
    } else if (answer instanceof Cancel.Done known) {
      onOutcome(entry, request, known.outcome());
    } else {
      eventCounts.count(EventCounts.Kind.REFUSED_BY_SESSION);
    }
  }

  private void onResult(LogEntry entry, Request request, KvAnswer.Result result) {
    Long before = effects.get(request);
    if (result.deduplicated()) {
      eventCounts.count(EventCounts.Kind.DUPLICATE_ANSWERED);
      if (before == null || before != result.index()) {
        throw violations.violated(
            CHECKER,
            entry + " is answered as a duplicate of " + result.index() + ", not " + before);
      }
      return;
    }
    if (before != null) {
      String earlier = before == SEALED ? "sealed" : "applied at " + before;
      throw violations.violated(
          CHECKER, request + " takes effect at " + entry + ", was " + earlier);
    }
    effects.put(request, entry.index());
    if (result instanceof KvAnswer.Rejected) {
      rejected.add(request);
    }
  }

  private void onOutcome(LogEntry entry, Request request, RequestOutcome outcome) {
    Long before = effects.get(request);
    if (outcome.kind() == RequestOutcome.Kind.NOT_APPLIED) {
      eventCounts.count(EventCounts.Kind.SEALED);
      if (before != null && before != SEALED) {
        throw violations.violated(CHECKER, request + " is sealed at " + entry + ", was applied");
      }
      effects.put(request, SEALED);
    } else if (outcome.kind() == RequestOutcome.Kind.APPLIED
        && (before == null || before != outcome.index())) {
      throw violations.violated(CHECKER, request + " is said to be applied at " + entry);
    }
  }

  /** The index at which a request took effect; 0 if it has not. */
  long indexOf(Bytes clientId, long seqNum) {
    Request request = new Request(clientId, seqNum);
    @Nullable Long index = effects.get(request);
    return index == null || rejected.contains(request) ? 0 : index;
  }
}
