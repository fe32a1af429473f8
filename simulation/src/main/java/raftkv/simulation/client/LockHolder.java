package raftkv.simulation.client;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.raft.Bytes;
import raftkv.simulation.check.LeaseChecker;
import raftkv.simulation.check.ReferenceModel;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.Compare;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvValue;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/**
 * A client that takes a lock by a lease and renews the lease through any node. It relies on the
 * lease for as long as its own clock says, counted from sending. From time to time it gives the
 * lock back, or falls silent and comes back when its lease is about to end. It uses the same id for
 * its next lease, so that the end of one can meet the next.
 */
public final class LockHolder {
  private static final long MIN_TTL = 1_000;
  private static final long MAX_TTL = 6_000;

  /** The time by which a leader ends a lease later than its holder counts. */
  private static final long MARGIN_NANOS = 300 * Timeline.MILLI;

  private final SimClient client;
  private final LeaseChecker leases;
  private final ReferenceModel model;
  private final String lock;
  private long lease;

  /** The index of the lease's grant. */
  private long grantIndex;

  private long ttlMillis;
  private long untilNanos;

  /** The index of the put that took the lock. */
  private long token;

  /** Rises with each new lease. Whatever belongs to an earlier one is ignored. */
  private int round;

  /** Whether the fate of a revocation is open, which could hit the next lease. */
  private boolean revoking;

  private long revokedIndex;

  private boolean stopped;

  /** A client that does nothing yet. Its number makes the id of its lease. */
  public LockHolder(SimClient client, String lock, LeaseChecker leases, ReferenceModel model) {
    this.client = client;
    this.lock = lock;
    this.leases = leases;
    this.model = model;
    this.lease = 1_000L + client.number();
  }

  /** Begins to take the lock again and again. */
  public void start() {
    later(client.draw(0, 1_000) * Timeline.MILLI, this::grant);
  }

  /** Renews nothing from now on. */
  public void stop() {
    stopped = true;
  }

  /** Runs the step unless the client has stopped, or has begun with another lease meanwhile. */
  private void later(long nanos, Runnable step) {
    int of = round;
    client
        .timeline()
        .after(
            nanos,
            () -> {
              if (!stopped && round == of) {
                step.run();
              }
            });
  }

  private void write(CommandWrite.Command command, Ended ended) {
    int of = round;
    new CommandWrite(
            client,
            command,
            result -> {
              if (!stopped && round == of) {
                ended.accept(result);
              }
            })
        .begin();
  }

  /** Receives the result of a write; null if it is unknown or there is none. */
  private interface Ended {
    void accept(KvAnswer.@Nullable Result result);
  }

  private long now() {
    return client.timeline().nowNanos();
  }

  private void grant() {
    if (!client.isReadyToWrite()) {
      later(100 * Timeline.MILLI, this::grant);
      return;
    }
    round++;
    long sent = now();
    long ttl = client.draw(MIN_TTL, MAX_TTL);
    write(
        identity -> new GrantLease(identity, lease, ttl),
        result -> {
          if (result == null) {
            later(client.draw(0, 1_000) * Timeline.MILLI, this::replace);
            return;
          }
          grantIndex = result.index();
          ttlMillis = ttl;
          untilNanos = 0;
          promised(sent + ttl * Timeline.MILLI);
          later(ttl * Timeline.MILLI / 3, this::holdOrNot);
          take();
        });
  }

  private void promised(long nanos) {
    untilNanos = Math.max(untilNanos, nanos);
    leases.promised(grantIndex, nanos);
  }

  /** Takes the lock if nobody has it. */
  private void take() {
    if (revoking || !client.isReadyToWrite()) {
      later(20 * Timeline.MILLI, this::take);
      return;
    }
    if (revokedIndex > grantIndex) {
      later(0, this::grant);
      return;
    }
    Bytes key = PlannedWrite.bytes(lock);
    Compare free =
        Compare.number(
            KeyRange.only(key), Compare.Property.CREATE_INDEX, Compare.Relation.EQUAL, 0);
    KvValue name = KvValue.text("client " + client.number());
    TxnStep store = new TxnStep.Store(key, name, false, TxnStep.LeaseChange.ATTACH, lease, false);
    TxnBranches branches = new TxnBranches(List.of(free), List.of(store), List.of());
    write(identity -> new Txn(identity, branches), this::onTaken);
  }

  private void onTaken(KvAnswer.@Nullable Result result) {
    if (!(result instanceof Txn.Done done)) {
      // The lock may be taken without a known token.
      replace();
    } else if (!done.result().succeeded()) {
      later(client.draw(50, 500) * Timeline.MILLI, this::take);
    } else if (now() < untilNanos) {
      token = done.revision();
      client.shared().eventCounts().count(EventCounts.Kind.LOCK_TAKEN);
      leases.taken(lock, grantIndex, token);
      useLock();
    }
  }

  /** Writes what only the holder may write: the token has to be that of the lock. */
  private void useLock() {
    if (!client.isReadyToWrite()) {
      later(100 * Timeline.MILLI, this::useLock);
      return;
    }
    Compare mine =
        Compare.number(
            KeyRange.only(PlannedWrite.bytes(lock)),
            Compare.Property.CREATE_INDEX,
            Compare.Relation.EQUAL,
            token);
    TxnStep store =
        TxnStep.Store.of(PlannedWrite.bytes("guarded/" + lock), KvValue.text("" + token));
    TxnBranches branches = new TxnBranches(List.of(mine), List.of(store), List.of());
    write(
        identity -> new Txn(identity, branches),
        result -> later(client.draw(100, 1_000) * Timeline.MILLI, this::useLock));
  }

  private void holdOrNot() {
    long draw = client.draw(1, 100);
    if (draw <= 8) {
      replace();
    } else if (draw <= 25) {
      fallSilent();
    } else {
      renew();
      later(ttlMillis * Timeline.MILLI / 3, this::holdOrNot);
    }
  }

  private void renew() {
    int of = round;
    long sent = now();
    client
        .shared()
        .network()
        .renew(
            client.anyEndpoint(),
            lease,
            ttlMillis * Timeline.MILLI,
            reply -> {
              if (round == of && !stopped) {
                onRenewed(reply, sent);
              }
            });
  }

  private void onRenewed(Reply reply, long sentNanos) {
    if (reply instanceof Reply.Answered answer) {
      client.shared().eventCounts().count(EventCounts.Kind.LEASE_RENEWED);
      promised(sentNanos + ((LeaseTime) answer.result()).leftMillis() * Timeline.MILLI);
    } else if (reply instanceof Reply.Failed failed
        && failed.failure().reason().equals(Refusal.Reason.LEASE_NOT_FOUND.name())) {
      // Until the next lease begins, no other node may say that this one lives.
      leases.notFound(grantIndex, model.hasLeaseOf(grantIndex));
      later(client.draw(0, 2_000) * Timeline.MILLI, this::grant);
    }
  }

  /** Stops renewing until the lease is about to end. Then it renews or replaces the lease. */
  private void fallSilent() {
    long late = MARGIN_NANOS + client.draw(-MARGIN_NANOS / 4, MARGIN_NANOS / 4);
    boolean wakes = client.draw(0, 1) == 0;
    later(untilNanos - now() + late, wakes ? this::wakeLate : this::replace);
  }

  private void wakeLate() {
    for (int i = 0; i < 30; i++) {
      later(i * MARGIN_NANOS / 30, this::renew);
    }
    later(2 * MARGIN_NANOS, this::holdOrNot);
  }

  /** Gives the lease up and begins anew, without waiting for an answer in between. */
  private void replace() {
    if (revoking || !client.isReadyToWrite()) {
      later(20 * Timeline.MILLI, this::replace);
      return;
    }
    leases.released(grantIndex);
    round++;
    revoking = true;
    long revoked = lease;
    new CommandWrite(client, identity -> new RevokeLease(identity, revoked), this::onRevoked)
        .begin();
    later(client.draw(0, 3) * Timeline.MILLI, this::grant);
  }

  private void onRevoked(KvAnswer.@Nullable Result result) {
    revoking = false;
    if (result != null) {
      revokedIndex = result.index();
      return;
    }
    // A copy may still be under way, so the id is not used again.
    lease += 1_000;
    leases.released(grantIndex);
    round++;
    later(client.draw(0, 500) * Timeline.MILLI, this::grant);
  }
}
