package raftkv.api.etcd;

import io.grpc.StatusRuntimeException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.api.Caller;
import raftkv.api.LeaseIds;
import raftkv.ports.EventLoop;
import raftkv.ports.Refusal;
import raftkv.raft.Bytes;
import raftkv.service.watch.ChangeFeed;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.KvStateMachine;
import raftkv.state.model.Compare;
import raftkv.state.model.Compare.Property;
import raftkv.state.model.Compare.Relation;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeQuery.By;
import raftkv.state.model.RangeQuery.Content;
import raftkv.state.model.RangeQuery.Filter;
import raftkv.state.model.RangeQuery.Order;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;
import raftkv.state.store.History;

/**
 * Clients in line under a name, for locks and elections. Each has a key below the name, which ends
 * with its lease; the oldest key is the holder's. The keys are those of etcd's own clients, so both
 * can stand in one line.
 */
final class WaitingLine {
  private static final long SESSION_MILLIS = 60_000;

  private final EtcdNode node;
  private final WatchRegistry watches;
  private final EventLoop loop;

  WaitingLine(EtcdNode node, WatchRegistry watches, EventLoop loop) {
    this.node = node;
    this.watches = watches;
    this.loop = loop;
  }

  /**
   * A place in the line.
   *
   * @param createIndex the index at which the key was created, which is the fencing token
   */
  record Place(Bytes key, long lease, long createIndex) {}

  /** A caller who waits for his turn, until he has it or gives up. */
  abstract static class Waiter implements Caller<Place> {
    private volatile boolean gone;

    /** What he waits for. Owned by the loop. */
    private @Nullable FirstChange change;
  }

  /** The caller has gone. Its key is deleted unless it is first. Runs on gRPC's thread. */
  void leave(Waiter waiter) {
    waiter.gone = true;
    loop.execute(
        () -> {
          if (waiter.change != null) {
            waiter.change.end();
          }
        });
  }

  static KeyRange below(Bytes name) {
    return KeyRange.prefix(prefix(name));
  }

  private static Bytes prefix(Bytes name) {
    return join(name, "/");
  }

  private static Bytes join(Bytes name, String rest) {
    byte[] more = rest.getBytes(StandardCharsets.UTF_8);
    byte[] all = java.util.Arrays.copyOf(name.toByteArray(), name.length() + more.length);
    System.arraycopy(more, 0, all, name.length(), more.length);
    return Bytes.wrap(all);
  }

  /**
   * Joins the line and waits for the turn.
   *
   * @param lease the caller's lease; 0 for a new one that nobody keeps alive
   */
  void join(Bytes name, long lease, KvValue value, long answerBy, Waiter waiter) {
    if (lease != 0) {
      enter(name, lease, value, answerBy, waiter);
      return;
    }
    long id = LeaseIds.next(node.requests.nowNanos());
    write(
        new GrantLease(null, id, SESSION_MILLIS),
        answerBy,
        waiter,
        granted -> enter(name, id, value, answerBy, waiter));
  }

  private void enter(Bytes name, long lease, KvValue value, long answerBy, Waiter waiter) {
    Bytes key = join(prefix(name), Long.toHexString(lease));
    KeyRange own = KeyRange.only(key);
    TxnStep put = new TxnStep.Store(key, value, false, LeaseChange.ATTACH, lease, false);
    TxnStep read = new TxnStep.Read(RangeQuery.all(own), 0);
    Compare isNew = Compare.number(own, Property.CREATE_INDEX, Relation.EQUAL, 0);
    write(
        new Txn(null, new TxnBranches(List.of(isNew), List.of(put), List.of(read))),
        answerBy,
        waiter,
        done -> awaitTurn(name, key, lease, waiter));
  }

  private void awaitTurn(Bytes name, Bytes key, long lease, Waiter waiter) {
    KvStateMachine machine = node.machine;
    KvEntry own = machine.now().get(key);
    if (waiter.gone) {
      remove(name, key, own == null ? 0 : own.createIndex());
      return;
    }
    if (own == null) {
      waiter.fail(EtcdErrors.LEASE_NOT_FOUND.status());
      return;
    }
    KvEntry before = lastBefore(name, own.createIndex());
    if (before == null) {
      waiter.succeed(new Place(key, lease, own.createIndex()));
      return;
    }
    FirstChange change = new FirstChange(() -> awaitTurn(name, key, lease, waiter));
    waiter.change = change;
    change.watch(List.of(before.key(), own.key()));
  }

  /** The youngest key that is older than this one: only its end matters. */
  private @Nullable KvEntry lastBefore(Bytes name, long createIndex) {
    Filter older = new Filter(0, 0, 0, createIndex - 1);
    Order youngest = new Order(By.CREATE_INDEX, true);
    List<KvEntry> found =
        node.machine
            .now()
            .range(new RangeQuery(below(name), 1, youngest, older, Content.ENTRIES))
            .entries();
    return found.isEmpty() ? null : found.get(0);
  }

  /** Watches keys until one of them changes. */
  private final class FirstChange implements ChangeFeed.Listener {
    private final Runnable next;
    private final java.util.ArrayList<ChangeFeed> open = new java.util.ArrayList<>();
    private boolean done;

    FirstChange(Runnable next) {
      this.next = next;
    }

    void watch(List<Bytes> keys) {
      long from = node.revision() + 1;
      keys.forEach(key -> open.add(watches.follow(KeyRange.only(key), from, this)));
    }

    @Override
    public boolean changes(List<History.Change> changes) {
      end();
      return true;
    }

    @Override
    public void ended(Refusal refusal) {
      if (refusal.reason() == Refusal.Reason.COMPACTED) {
        end();
      }
    }

    private void end() {
      if (!done) {
        done = true;
        open.forEach(ChangeFeed::close);
        node.requests.whenTurnEnds(next);
      }
    }
  }

  /**
   * Deletes an abandoned key unless it is first in line when the delete is applied: a retry with
   * the same lease may have been granted the lock through another node.
   */
  private void remove(Bytes name, Bytes key, long createIndex) {
    KeyRange own = KeyRange.only(key);
    Compare same = Compare.number(own, Property.CREATE_INDEX, Relation.EQUAL, createIndex);
    Compare isFirst =
        Compare.number(below(name), Property.CREATE_INDEX, Relation.GREATER, createIndex - 1);
    TxnStep remove =
        new TxnStep.Nested(
            new TxnBranches(List.of(isFirst), List.of(), List.of(new TxnStep.Remove(own, false))));
    node.write(
        new Txn(null, new TxnBranches(List.of(same), List.of(remove), List.of())),
        node.requests.nowNanos() + 10_000_000_000L,
        new Ignored<>(),
        done -> done);
  }

  /** Nobody waits for the answer: the lease ends the key if the delete does not. */
  private static final class Ignored<T> implements Caller<T> {
    @Override
    public void succeed(T response) {}

    @Override
    public void fail(StatusRuntimeException status) {}
  }

  private <C extends raftkv.state.model.KvCommand> void write(
      C command, long answerBy, Waiter waiter, Consumer<raftkv.state.model.KvAnswer.Result> next) {
    node.write(
        command,
        answerBy,
        new Caller<raftkv.state.model.KvAnswer.Result>() {
          @Override
          public void succeed(raftkv.state.model.KvAnswer.Result result) {
            next.accept(result);
          }

          @Override
          public void fail(StatusRuntimeException status) {
            waiter.fail(status);
          }
        },
        result -> result);
  }
}
