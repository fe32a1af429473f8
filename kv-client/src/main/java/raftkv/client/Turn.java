package raftkv.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The result of waiting for a lock or an election: null if {@link LockOptions#patience} ran out.
 * Cancelling it stops waiting.
 *
 * @param <T> {@link Lock} or {@link Election}
 */
public final class Turn<T> extends CompletableFuture<@Nullable T> {
  private final CompletableFuture<Void> left;
  private final Object monitor = new Object();
  private volatile @Nullable PutResult joined;
  private @Nullable KvEntry blocker;
  private Consumer<KvEntry> listener = entry -> {};

  Turn(CompletableFuture<Void> left) {
    this.left = left;
  }

  /**
   * Completes when a client that stopped waiting no longer blocks others. If the cluster is
   * unreachable, that takes at most one TTL. After a successful wait, use {@link Lock#release} or
   * {@link Election#release}.
   */
  public CompletableFuture<Void> left() {
    return left.copy();
  }

  /**
   * The key that blocked this client when it last read the line, without its value; null if none
   * did. Every older key under {@code name/} blocks. One whose {@link KvEntry#leaseId} is 0 never
   * expires, and probably belongs to no lock holder.
   */
  public @Nullable KvEntry blocker() {
    synchronized (monitor) {
      return blocker;
    }
  }

  /**
   * Adds a listener for the {@link #blocker}. It is called immediately if that is known, and on the
   * client's own thread when it changes, so it must not block.
   */
  public void onBlocked(Consumer<KvEntry> added) {
    synchronized (monitor) {
      listener = listener.andThen(added);
      if (blocker != null) {
        added.accept(blocker);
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

  void blockedBy(KvEntry entry) {
    synchronized (monitor) {
      boolean changed = blocker == null || !blocker.key().equals(entry.key());
      blocker = entry;
      if (changed) {
        listener.accept(entry);
      }
    }
  }
}
