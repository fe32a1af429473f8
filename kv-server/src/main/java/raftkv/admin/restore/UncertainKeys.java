package raftkv.admin.restore;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.KvStateMachine;
import raftkv.state.model.Delete;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/**
 * Finds the keys that a salvage may get wrong because it applies commands to an incomplete state: a
 * condition, a lease or a permission may have decided differently the first time. An unconditional
 * put or delete makes its key certain again. Holds each key that these commands name, once.
 */
final class UncertainKeys {
  private static final Comparator<Bytes> KEY_ORDER =
      Comparator.comparing(Bytes::array, Arrays::compareUnsigned);

  private final KvStateMachine machine;
  private final Set<Bytes> uncertain = new TreeSet<>(KEY_ORDER);

  /** The client that last named each key; empty for a command without an identity. */
  private final Map<Bytes, Bytes> writers = new HashMap<>();

  UncertainKeys(KvStateMachine machine) {
    this.machine = machine;
  }

  /** The keys that a command may change in the present state, in any of its branches. */
  final class Writes {
    /** True for a key that is stored, false for one that is deleted. */
    private final Map<Bytes, Boolean> keys = new HashMap<>();

    private final @Nullable RequestIdentity identity;
    private boolean conditional;

    private Writes(KvCommand command) {
      identity = command.identity();
      if (command instanceof Txn txn) {
        visit(txn.branches());
      } else if (command instanceof KvCommand.OfKey write) {
        add(write.key(), write.value() != null);
        conditional =
            !(write instanceof Put)
                && !(write instanceof Delete delete && delete.expectedModIndex() == Delete.ANY);
      }
    }

    private void visit(TxnBranches branches) {
      conditional |= !branches.conditions().isEmpty();
      branches.then().forEach(this::visit);
      branches.otherwise().forEach(this::visit);
    }

    private void visit(TxnStep step) {
      switch (step) {
        case TxnStep.Store store -> {
          add(store.key(), true);
          conditional |=
              store.keepsValue()
                  || store.lease() == TxnStep.LeaseChange.KEEP
                  || store.lease() == TxnStep.LeaseChange.ATTACH;
        }
        case TxnStep.Remove(var range, _) ->
            machine.now().scan(range, false, entry -> add(entry.key(), false));
        case TxnStep.Nested(var branches) -> visit(branches);
        // A read of an earlier revision can get the whole transaction rejected.
        case TxnStep.Read(_, long atIndex) -> conditional |= atIndex != 0;
      }
    }

    private boolean add(Bytes key, boolean stored) {
      keys.put(Bytes.wrap(key.toByteArray()), stored);
      return true;
    }

    /** The command could not be applied. */
    void skipped() {
      uncertain.addAll(keys.keySet());
    }

    /**
     * The command has just been applied.
     *
     * @param lostIndex the newest index at which a request may have been lost
     */
    void applied(long lostIndex) {
      Bytes client = identity == null ? Bytes.EMPTY : Bytes.wrap(identity.clientId().toByteArray());
      // A retry of a lost request is no longer known as one, and may replace a newer value.
      boolean mayBeRetry = identity != null && identity.sessionStart() < lostIndex;
      keys.forEach((key, stored) -> {
        Bytes previous = writers.put(key, client);
        boolean overtakes = mayBeRetry && previous != null && !previous.equals(client);
        if (conditional || overtakes || !tookEffect(key, stored)) {
          uncertain.add(key);
        } else {
          uncertain.remove(key);
        }
      });
    }
  }

  private boolean tookEffect(Bytes key, boolean stored) {
    KvEntry entry = machine.get(key);
    return entry == null ? !stored : entry.modIndex() == machine.appliedIndex();
  }

  /** Called before the command is applied. */
  Writes writesOf(KvCommand command) {
    return new Writes(command);
  }

  /** Any of the commands may have been denied or allowed by rights that are lost. */
  void doubtAll() {
    uncertain.addAll(writers.keySet());
  }

  /** The uncertain keys in ascending order, whether they exist or not. */
  Set<Bytes> keys() {
    return uncertain;
  }
}
