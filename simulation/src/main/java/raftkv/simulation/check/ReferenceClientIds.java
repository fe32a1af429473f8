package raftkv.simulation.check;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.Settings;
import raftkv.simulation.findings.Violations;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.ForgetClientIds;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvLimits;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;

/**
 * Checks that the first request of a client id, if it has no {@code session_start}, is refused
 * exactly while ids of its form are barred (ADR 133). The model keeps every id, and a run has too
 * few of them for a false hit of the product's filter. {@link ExactlyOnce} checks the ids that
 * return.
 */
final class ReferenceClientIds {
  private static final String CHECKER = "client ids";

  private final Violations violations;
  private final Set<Bytes> used = new HashSet<>();
  private int maxSessions;
  private boolean barsHexIds;
  private boolean barsOtherIds;

  ReferenceClientIds(Violations violations) {
    this.violations = violations;
  }

  void applied(LogEntry entry, @Nullable KvAnswer answer, FormatLevel level) {
    if (entry.kind() == EntryKind.SETTINGS) {
      maxSessions = KvLimits.decode(Settings.decode(entry.body()).limits()).maxSessions();
    } else if (answer instanceof ForgetClientIds.Done) {
      barsOtherIds = false;
      barsHexIds &= !level.remembersHexIds();
    } else if (answer != null && !(answer instanceof KvAnswer.UnknownCaller)) {
      RequestIdentity request = CommandCodec.decode(entry.body()).identity();
      if (request != null && !used.contains(request.clientId())) {
        onNewId(entry, request, isExpired(answer), level);
      }
    }
  }

  private void onNewId(
      LogEntry entry, RequestIdentity request, boolean refused, FormatLevel level) {
    boolean barred =
        RequestIdentity.hasGeneratedForm(request.clientId()) ? barsHexIds : barsOtherIds;
    if (request.sessionStart() == 0 && refused != barred) {
      String verdict = refused ? " is refused without a bar" : " passes the bar";
      throw violations.violated(CHECKER, "the new client id of " + entry + verdict);
    }
    if (!refused) {
      used.add(Bytes.wrap(request.clientId().toByteArray()));
      barsOtherIds |= hasEvicted() && !level.remembersEvictedIds();
      barsHexIds |= hasEvicted() && !level.remembersHexIds();
    }
  }

  private static boolean isExpired(KvAnswer answer) {
    return answer instanceof KvAnswer.SessionExpired
        || (answer instanceof Cancel.Done done
            && done.outcome().kind() == RequestOutcome.Kind.EXPIRED);
  }

  boolean hasEvicted() {
    return used.size() > maxSessions;
  }
}
