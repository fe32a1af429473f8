package raftkv.node;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Fence;
import raftkv.ports.FenceStore;
import raftkv.ports.StorageFailure;

/** A fence store in memory. A change is durable at once, or when the test allows it. */
final class MemoryFence implements FenceStore {
  private @Nullable Fence durable;
  private final List<Runnable> waiting = new ArrayList<>();
  private boolean partial;
  boolean slow;

  @Override
  public @Nullable Fence raised() {
    return durable;
  }

  @Override
  public void raise(Fence fence, Consumer<@Nullable StorageFailure> done) {
    Runnable force =
        () -> {
          durable = fence;
          done.accept(null);
        };
    if (slow) {
      waiting.add(force);
    } else {
      force.run();
    }
  }

  @Override
  public void lower(Consumer<@Nullable StorageFailure> done) {
    Runnable force =
        () -> {
          durable = null;
          done.accept(null);
        };
    if (slow) {
      waiting.add(force);
    } else {
      force.run();
    }
  }

  @Override
  public boolean isPartial() {
    return partial;
  }

  @Override
  public void markPartial() {
    partial = true;
  }

  @Override
  public void clearPartial(Consumer<@Nullable StorageFailure> done) {
    partial = false;
    done.accept(null);
  }

  /** Discards changes that are not durable, because the process has died. */
  void forget() {
    waiting.clear();
  }

  boolean isWaiting() {
    return !waiting.isEmpty();
  }

  void force() {
    waiting.forEach(Runnable::run);
    waiting.clear();
  }
}
