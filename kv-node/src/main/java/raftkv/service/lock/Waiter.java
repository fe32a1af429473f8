package raftkv.service.lock;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.WriteRequest;
import raftkv.raft.Bytes;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.Permit;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvValue;
import raftkv.state.model.Txn;

/**
 * One call that waits for a lock.
 *
 * <pre>
 *   enter ──► wait ── first in line ──► confirm ──► granted
 *              ├───── key deleted ◄────────┘
 *              └───── abandoned ──► withdraw the key, unless it is first
 * </pre>
 *
 * <p>A key that is first stays first until it is deleted. So a line that lags is enough to decide
 * that, and one linearizable read confirms that the key still exists. A call that finds the lock
 * free needs none: the write that has just entered the line proves as much. A call that is refused
 * keeps its key, and with it the place for a retry through another node.
 */
final class Waiter implements Lines.Task, LockService.Waiting {
  /** The name is also in the key, in the bounds of both permitted ranges, and in the place. */
  private static final int COPIES_OF_NAME = 8;

  /** The limit on long-lived calls covers names up to this length. */
  private static final int SHORT_NAME_BYTES = 256;

  private final Lines lines;
  private final Bytes name;
  private final Bytes key;
  private final long lease;
  private final Credentials credentials;
  private final Permit permit;

  /** Null once the call has its outcome or was abandoned. */
  private LockService.@Nullable Candidate candidate;

  /** Null before the key exists, and after the waiter has left. */
  private @Nullable Position position;

  /** Whether this node has applied the call's write, and the call has not waited since. */
  private boolean isCurrent;

  private boolean requestInFlight;
  private long withdrawByNanos;
  private boolean keepsKey;
  private long chargedBytes;

  private record Position(WaitingLine line, Place own) {}

  Waiter(Lines lines, Bytes name, long lease, LockService.Candidate candidate) {
    this.lines = lines;
    this.name = name;
    this.key = LockCommands.key(name, lease);
    this.lease = lease;
    this.candidate = candidate;
    this.credentials = candidate.credentials();
    this.permit = Permit.lock(LockCommands.line(name), KeyRange.only(key));
  }

  void enter(@Nullable KvValue value, long deadlineNanos) {
    Consumer<Refusal> refused = refusal -> finish(caller -> caller.refuse(refusal));
    long bytes = (long) COPIES_OF_NAME * Math.max(0, name.length() - SHORT_NAME_BYTES);
    if (!lines.tryChargeName(bytes)) {
      refused.accept(Lines.tooManyKeys());
      return;
    }
    chargedBytes = bytes;
    lines.service.whenPermitted(
        permit,
        deadlineNanos,
        new Callbacks<>(credentials, none -> {}, refused, this::fail),
        () ->
            write(
                LockCommands.enter(key, lease, value),
                deadlineNanos,
                new Callbacks<>(
                    credentials, this::onEntered, refused, this::fail, () -> candidate == null)));
  }

  private void onEntered(KvAnswer result) {
    if (keepsKey) {
      return;
    }
    isCurrent = lines.machine.appliedIndex() >= ((Txn.Done) result).index();
    Place own = LockCommands.entered(key, result);
    WaitingLine line = lines.open(name);
    line.addWaiter(own, this);
    position = new Position(line, own);
    lines.wake(this);
  }

  @Override
  public void abandon() {
    if (candidate != null) {
      candidate = null;
      withdrawByNanos = lines.loop.nowNanos() + RequestDeadline.DEFAULT_NANOS;
      lines.wake(this);
    }
  }

  @Override
  public void advance() {
    if (position != null) {
      advance(position.line(), position.own());
    }
  }

  private void advance(WaitingLine line, Place own) {
    if (line.dismiss(this)
        || lines.dismissIfDenied(this, permit, credentials)
        || requestInFlight
        || line.index() < own.createIndex()) {
      return;
    }
    if (!line.contains(own)) {
      finish(LockService.Candidate::keyDeleted);
    } else if (candidate == null) {
      withdraw(line, own);
    } else if (line.predecessor(own) == null) {
      requestInFlight = true;
      ReadRequest.Consistency proof =
          isCurrent ? new ReadRequest.Stale(0, 0) : new ReadRequest.Linearizable();
      lines.read(this, proof, () -> confirm(own), this::retry);
    }
    isCurrent = false;
  }

  private void confirm(Place own) {
    if (lines.dismissIfDenied(this, permit, credentials)) {
      return;
    }
    boolean exists = own.entryIn(lines.machine) != null;
    finish(exists ? caller -> caller.succeed(own) : LockService.Candidate::keyDeleted);
  }

  /** Repeats until the line shows the key gone or first. Failing that, it goes with its lease. */
  private void withdraw(WaitingLine line, Place own) {
    Place predecessor = line.predecessor(own);
    if (predecessor == null || line.isShared(own) || lines.loop.nowNanos() - withdrawByNanos >= 0) {
      leave();
      return;
    }
    requestInFlight = true;
    write(
        LockCommands.withdraw(own, line.first(), predecessor),
        withdrawByNanos,
        new Callbacks<>(
            credentials,
            result -> lines.afterPause(this::retry),
            refusal -> lines.afterPause(this::retry),
            this::fail));
  }

  private void retry() {
    requestInFlight = false;
    lines.wake(this);
  }

  private void write(Txn txn, long deadlineNanos, Callbacks<KvAnswer> responder) {
    lines.service.write(
        txn,
        WriteRequest.Routing.ANY,
        KvService.Acknowledge.APPLIED_HERE,
        deadlineNanos,
        responder,
        result -> result);
  }

  @Override
  public void refuse(Refusal refusal) {
    keepsKey = candidate != null;
    finish(caller -> caller.refuse(refusal.withFate(Refusal.Fate.UNKNOWN)));
  }

  @Override
  public void fail(RuntimeException failure) {
    finish(caller -> caller.fail(failure));
  }

  private void finish(Consumer<LockService.Candidate> outcome) {
    leave();
    if (candidate != null) {
      outcome.accept(candidate);
      candidate = null;
    }
  }

  private void leave() {
    lines.releaseName(chargedBytes);
    chargedBytes = 0;
    if (position != null) {
      position.line().removeWaiter(position.own(), this);
      position = null;
    }
  }
}
