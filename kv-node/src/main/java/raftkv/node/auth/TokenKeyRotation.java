package raftkv.node.auth;

import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.node.contract.WriteRequest;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.StateMachine;
import raftkv.ports.Written;

/**
 * Replaces the token key when it is old, or missing after a restore (safety rule 14.7). Every node
 * takes a key's age from the wall clock when it first sees it, and then counts on its monotonic
 * clock. So neither restarts nor changes of leader delay a rotation. Does nothing while
 * authentication is off. Owned by the loop.
 */
public final class TokenKeyRotation {
  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  private final NodeContext context;
  private final StateMachine machine;
  private final TokenKeySource source;
  private final BiConsumer<WriteRequest, Consumer<Outcome<Written>>> writes;

  private long keyIndex;
  private long dueNanos = Long.MIN_VALUE;

  public TokenKeyRotation(
      NodeContext context,
      NodePorts ports,
      BiConsumer<WriteRequest, Consumer<Outcome<Written>>> writes) {
    this.context = context;
    this.machine = ports.machine();
    this.source = ports.tokenKeys();
    this.writes = writes;
  }

  /** Called once a turn. */
  public void check() {
    if (!machine.isAuthEnabled()) {
      return;
    }
    long current = machine.tokenKeyIndex();
    if (current != keyIndex) {
      keyIndex = current;
      dueNanos = context.now() + (current == 0 ? 0 : remainingNanos());
    }
    if (context.now() >= dueNanos && mayPropose()) {
      // The command names the key that it replaces, so repeating it does no harm.
      dueNanos = context.now() + TIMEOUT_NANOS;
      writes.accept(
          new WriteRequest(
              machine.tokenKeyCommand(source.random(), source.wallMillis().getAsLong()),
              true,
              WriteRequest.Routing.LEADER_ONLY,
              dueNanos),
          outcome -> {});
    }
  }

  /** A key that is dated in the future counts as new. */
  private long remainingNanos() {
    long ageMillis = source.wallMillis().getAsLong() - machine.tokenKeyCreatedMillis();
    long ageNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(0, ageMillis));
    return Math.max(0, source.rotationNanos() - ageNanos);
  }

  private boolean mayPropose() {
    return context.raft.isLeader()
        && context.raft.hasAppliedFirstEntry()
        && context.state.mayGiveResults()
        && !context.state.isStopping();
  }
}
