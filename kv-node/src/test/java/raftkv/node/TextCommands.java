package raftkv.node;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Delete;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;

/**
 * A short notation for commands in tests.
 *
 * <pre>
 *   k=v       a put
 *   k=        a delete
 *   new k=v   a put in a transaction, which needs level 2
 *   level=2   a raise of the level; only the leader proposes it
 * </pre>
 */
final class TextCommands {
  private static final String TRANSACTION = "new ";

  /** The next request of each client that has none in flight. */
  private final ArrayDeque<RequestIdentity> idle = new ArrayDeque<>();

  private int clients;

  /** Returns an identity from a client that has no other request in flight. */
  RequestIdentity begin() {
    return idle.isEmpty() ? RequestIdentity.of("c" + clients++, 1) : idle.pop();
  }

  /** The request has succeeded, so its client can send the next one. */
  void end(RequestIdentity done) {
    idle.push(
        new RequestIdentity(
            done.clientId(), done.seqNum() + 1, done.ackSeq(), done.sessionStart()));
  }

  static Bytes encode(String text, @Nullable RequestIdentity identity) {
    int equals = text.indexOf('=');
    Bytes key = ValueCluster.key(text.substring(0, equals).replace(TRANSACTION, ""));
    KvValue value = KvValue.text(text.substring(equals + 1));
    if (text.startsWith(TRANSACTION)) {
      TxnStep put = new TxnStep.Store(key, value, false, LeaseChange.NONE, 0, false);
      return CommandCodec.encode(
          new Txn(identity, new TxnBranches(List.of(), List.of(put), List.of())));
    }
    return CommandCodec.encode(
        text.endsWith("=") ? new Delete(identity, key) : new Put(identity, key, value));
  }

  /** Describes a put, a delete or a raise; any other entry gives an empty result. */
  static Optional<String> describe(LogEntry entry) {
    KvCommand command =
        entry.kind() == EntryKind.COMMAND ? CommandCodec.decode(entry.body()) : null;
    return switch (command) {
      case Put put -> Optional.of(text(put.key()) + "=" + text(put.value().bytes()));
      case Delete delete -> Optional.of(text(delete.key()) + "=");
      case RaiseLevel raise -> Optional.of("level=" + raise.level());
      case null, default -> Optional.empty();
    };
  }

  static String text(Bytes bytes) {
    return new String(bytes.toByteArray(), StandardCharsets.UTF_8);
  }
}
