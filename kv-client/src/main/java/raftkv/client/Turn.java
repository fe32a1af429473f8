package raftkv.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The result of waiting for a lock or an election: null if {@link LockOptions#patience} ran out.
 * Cancelling it stops waiting, and so does {@link #orTimeout} on it. A timeout or cancellation of a
 * <em>derived</em> future, such as the result of {@link #thenApply}, does not: the lock would be
 * acquired later, and held by nobody.
 *
 * @param <T> {@link Lock} or {@link Election}
 */
public final class Turn<T> extends CompletableFuture<@Nullable T> {
  private final Contract contract;
  private final Copies<Void> left;

  /** Guards itself, and is held during calls, so that each listener sees the blockers in order. */
  private final List<Consumer<KvEntry>> listeners = new ArrayList<>();

  private volatile @Nullable PutResult joined;
  private volatile @Nullable KvEntry blocker;

  Turn(Contract contract, CompletableFuture<Void> left) {
    this.contract = contract;
    this.left = new Copies<>(left);
  }

  /**
   * Completes when a client that stopped waiting no longer blocks others. If the cluster is
   * unreachable, that takes at most one TTL. After a successful wait, use {@link Lock#release} or
   * {@link Election#release}.
   */
  public CompletableFuture<Void> left() {
    return left.next();
  }

  /**
   * The key that blocked this client when it last read the line, without its value; null if none
   * did. Every older key under {@code name/} blocks. One whose {@link KvEntry#leaseId} is 0 never
   * expires, and probably belongs to no lock holder.
   */
  public @Nullable KvEntry blocker() {
    return blocker;
  }

  /**
   * Adds a listener for the {@link #blocker}. It is called immediately if that is known, and on the
   * client's own thread when it changes, so it must not block. If it throws, that is logged.
   */
  public void onBlocked(Consumer<KvEntry> added) {
    Objects.requireNonNull(added, "listener");
    synchronized (listeners) {
      listeners.add(added);
      KvEntry known = blocker;
      if (known != null) {
        tell(added, known);
      }
    }
  }

  /**
   * The write that put this client in the line, which names the cluster; null until it is done. Its
   * create index becomes the fencing token.
   */
  public @Nullable PutResult joined() {
    return joined;
  }

  void joinedWith(PutResult put) {
    joined = put;
  }

  /** The lock or election; null while waiting, and if the wait has ended without it. */
  @Nullable T taken() {
    return isDone() && !isCompletedExceptionally() ? join() : null;
  }

  void blockedBy(KvEntry entry) {
    synchronized (listeners) {
      KvEntry before = blocker;
      blocker = entry;
      if (before == null || !before.key().equals(entry.key())) {
        List.copyOf(listeners).forEach(listener -> tell(listener, entry));
      }
    }
  }

  private void tell(Consumer<KvEntry> listener, KvEntry entry) {
    contract.callOrLog("a listener of a turn", () -> listener.accept(entry));
  }
}
