package raftkv.simulation.client;

import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.service.lock.LockCommands;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.check.LockChecker;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;

/**
 * A client that acquires one lock again and again through a production implementation. While it
 * waits or holds, its key may be deleted and its lease revoked or left to expire.
 */
public final class LockContender {
  static final Bytes NAME = PlannedWrite.bytes("line");

  /** The keys of the lock. */
  public static final KeyRange KEYS = LockCommands.line(NAME);

  private static final long TTL_MILLIS = 3_000;
  private static final long LEASES_PER_CLIENT = 1_000_000;

  private final SimClient client;
  private final ClusterChecker cluster;
  private final LockChecker checker;
  private final Function<Attempt, Runnable> implementation;
  private long lastLease;
  private @Nullable Attempt current;
  private boolean stopped;

  /** Where the waiting happens. */
  public enum Side {
    CLIENT,
    SERVER
  }

  /** Creates a client that does nothing yet. */
  public LockContender(
      SimClient client, Side side, LockNodes nodes, ClusterChecker cluster, LockChecker checker) {
    this.client = client;
    this.cluster = cluster;
    this.checker = checker;
    this.lastLease = client.number() * LEASES_PER_CLIENT;
    this.implementation =
        side == Side.CLIENT
            ? attempt -> new ClientSideLock(client, nodes, attempt).start()
            : attempt -> new ServerSideLock(client, nodes, attempt).start();
  }

  /** Starts the next attempt after a pause. */
  public void start() {
    after(
        0,
        300,
        () -> {
          if (!stopped) {
            current = new Attempt();
            current.grant();
          }
        });
  }

  /** Starts no more attempts. The current one goes on until it has an outcome. */
  public void stop() {
    stopped = true;
  }

  /** Whether no attempt is in progress. */
  public boolean isIdle() {
    return current == null;
  }

  private void after(long minMillis, long maxMillis, Runnable step) {
    client
        .timeline()
        .after(client.draw(minMillis * Timeline.MILLI, maxMillis * Timeline.MILLI), step);
  }

  /** One lease, from its grant until the lock is released or lost. */
  final class Attempt {
    final long lease = ++lastLease;
    final Bytes key = LockCommands.key(NAME, lease);
    private final long sinceNanos = client.timeline().nowNanos();
    private Runnable cancel = () -> {};
    private boolean silent;

    private void grant() {
      write(
          identity -> new GrantLease(identity, lease, TTL_MILLIS),
          result -> {
            if (result == null) {
              end();
            } else {
              cancel = implementation.apply(this);
              after(500, 1_000, this::renew);
              after(0, 1_000, this::disturb);
            }
          });
    }

    /** Sends a write with an identity. The result is null if it was refused or is unknown. */
    void write(CommandWrite.Command command, Consumer<KvAnswer.@Nullable Result> ended) {
      if (client.isReadyToWrite()) {
        new CommandWrite(client, command, ended).begin();
      } else {
        ended.accept(null);
      }
    }

    private void renew() {
      if (isActive() && !silent && !stopped) {
        client.shared().network().renew(client.anyEndpoint(), lease, Timeline.SECOND, reply -> {});
        after(500, 1_000, this::renew);
      }
    }

    /** Acts as an operator would: the implementation has to find out by itself. */
    private void disturb() {
      long draw = client.draw(1, 100);
      if (draw <= 15) {
        write(identity -> new Txn(identity, LockCommands.unlock(key).branches()), result -> {});
      } else if (draw <= 30) {
        revoke();
      } else if (draw <= 33) {
        silent = true;
      }
    }

    private void revoke() {
      write(identity -> new RevokeLease(identity, lease), result -> {});
    }

    boolean isActive() {
      return current == this;
    }

    /** Whether the run is ending. Then a call is not abandoned, so that a lost wake-up shows. */
    boolean isLast() {
      return stopped;
    }

    long committedIndex() {
      return checker.catchUp();
    }

    /**
     * Reports a grant.
     *
     * @param reportsLoss whether the implementation tells a holder that its key is gone
     */
    void granted(long token, long calledAt, boolean reportsLoss) {
      if (cluster.areAllRightSince(sinceNanos)) {
        checker.granted(token, calledAt);
      }
      client.shared().eventCounts().count(EventCounts.Kind.LOCK_GRANTED);
      if (!silent || !reportsLoss) {
        after(0, 600, this::end);
      }
    }

    void lost(long token) {
      if (cluster.areAllRightSince(sinceNanos)) {
        checker.lost(token);
      }
      keyDeleted();
    }

    void keyDeleted() {
      client.shared().eventCounts().count(EventCounts.Kind.LOCK_KEY_DELETED);
      end();
    }

    void end() {
      if (isActive()) {
        current = null;
        cancel.run();
        revoke();
        start();
      }
    }
  }
}
