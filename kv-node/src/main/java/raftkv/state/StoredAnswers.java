package raftkv.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import raftkv.ports.AnswerBook;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.Rights;
import raftkv.state.auth.User;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Principal;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnStep;
import raftkv.state.sessions.Session;
import raftkv.state.sessions.Sessions;

/**
 * Tells which commands add stored answers, and builds the commands that release them (ADR 89).
 *
 * <p>A <i>release</i> acknowledges answers in place of the client. It is a {@link Cancel} whose
 * {@code ack_seq} raises the session's floor, and whose own number is above the window, so it
 * cancels nothing (safety rule 4.2). A simple session has no {@code ack_seq}, so it has no release.
 */
record StoredAnswers(Sessions sessions, Operations operations) implements AnswerBook {
  private static final long ABOVE_WINDOW = Long.MAX_VALUE;

  /** A higher floor might bring {@link #ABOVE_WINDOW} into the window. */
  private static final long MAX_FLOOR = ABOVE_WINDOW - Integer.MAX_VALUE;

  private static final Principal OPERATOR = Principal.operator("raft-kv");

  /** Raising the session's floor to that number frees that many bytes. */
  private record Release(Session session, Principal owner, long floor, long bytes) {}

  @Override
  public long bytes() {
    return sessions.completedBytes();
  }

  @Override
  public List<Bytes> releaseCommands(long minBytes, long settledIndex, long idleIndex, int max) {
    AuthState auth = operations.auth.state();
    Map<Long, Principal> owners = owners(auth);
    List<Release> releases = new ArrayList<>();
    for (Session session : sessions.all()) {
      long floor = nextFloor(session, settledIndex, idleIndex);
      Principal owner = auth.isEnabled() ? owners.get(session.owner) : Principal.ANONYMOUS;
      if (owner != null && session.canRaiseFloorTo(floor) && floor <= MAX_FLOOR) {
        releases.add(new Release(session, owner, floor, session.bytesThrough(floor)));
      }
    }
    if (releases.stream().mapToLong(Release::bytes).sum() < minBytes) {
      return List.of();
    }
    releases.sort(Comparator.comparingLong(Release::bytes).reversed());
    return releases.stream().limit(max).map(StoredAnswers::encode).toList();
  }

  /**
   * A resumed {@code kv-cli load} takes every number up to the floor as stored. So the floor passes
   * a number that was not applied only in a session that stores entries, which a load's never does.
   */
  private static long nextFloor(Session session, long settledIndex, long idleIndex) {
    long floor =
        session.lastUsedIndex <= idleIndex ? session.highest : settled(session, settledIndex);
    long applied = session.appliedThrough();
    return floor > applied && session.canRaiseFloorTo(floor) && !session.storesEntries()
        ? applied
        : floor;
  }

  /** Stops before a missing number, because the client may be about to send it. */
  private static long settled(Session session, long settledIndex) {
    long floor = session.floor;
    for (int i = 0; i < session.completed.size(); i++) {
      if (session.completed.at(i).seqNum != floor + 1
          || session.completed.at(i).index > settledIndex) {
        break;
      }
      floor++;
    }
    return floor;
  }

  /** Only its owner may use a session (safety rule 14.5), so a release names the owner. */
  private static Map<Long, Principal> owners(AuthState auth) {
    Map<Long, Principal> owners = new HashMap<>();
    owners.put(Session.NO_USER, OPERATOR);
    owners.put(Rights.OPERATOR.userId(), OPERATOR);
    for (User user : auth.users()) {
      owners.put(user.id(), Principal.ofToken(user.name(), user.passwordIndex()));
    }
    return owners;
  }

  /** With this {@code session_start}, it cannot reopen a session that is evicted meanwhile. */
  private static Bytes encode(Release release) {
    Session session = release.session;
    RequestIdentity identity =
        new RequestIdentity(session.clientId, ABOVE_WINDOW, release.floor, session.createIndex);
    return CommandCodec.encode(new Cancel(identity), release.owner);
  }

  /** Whether the command is a release that still frees something. */
  boolean isRelease(KvCommand command) {
    if (!(command instanceof Cancel cancel) || cancel.identity().seqNum() != ABOVE_WINDOW) {
      return false;
    }
    Session session = sessions.find(cancel.identity().clientId());
    return session != null && session.canRaiseFloorTo(cancel.identity().ackSeq());
  }

  /**
   * Whether the operation stores an answer that may outweigh what it deletes. A small answer to an
   * unconditional delete of existing keys does not, and such deletes must always be possible.
   */
  boolean growsWith(KvCommand.Operation operation, int answerBytes) {
    return operation.identity() != null
        && sessions.storedBytes(operation.identity()) == 0
        && (answerBytes > 0 || (operation.freesSpace() && !deletesSomething(operation)));
  }

  private boolean deletesSomething(KvCommand.Operation operation) {
    if (operation instanceof RevokeLease revoke) {
      return operations.leases.get(revoke.lease()) != null;
    }
    return operation instanceof Txn txn
        && txn.branches().conditions().isEmpty()
        && txn.branches().then().stream().anyMatch(this::deletesKeys);
  }

  private boolean deletesKeys(TxnStep step) {
    return step instanceof TxnStep.Remove remove
        && operations.store.current().count(remove.range()) > 0;
  }
}
