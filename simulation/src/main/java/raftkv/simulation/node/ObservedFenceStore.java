package raftkv.simulation.node;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.StorageFailure;
import raftkv.ports.Fence;
import raftkv.ports.FenceStore;
import raftkv.simulation.time.ProcessLifetime;
import raftkv.storage.FileFenceStore;

/** Reports calls to the production fence store, and delivers its results at the worker's clock. */
record ObservedFenceStore(FenceStore store, NodeEnvironment environment, ProcessLifetime lifetime)
    implements FenceStore {
  @Override
  public @Nullable Fence raised() {
    return store.raised();
  }

  @Override
  public void raise(Fence fence, Consumer<@Nullable StorageFailure> done) {
    environment.observer().fenced(environment.id(), fence);
    store.raise(
        fence,
        failure -> {
          if (failure == null) {
            environment.reportDurable(FileFenceStore.NAME);
          }
          report(failure, done);
        });
  }

  @Override
  public void lower(Consumer<@Nullable StorageFailure> done) {
    store.lower(failure ->
        report(
            failure,
            reported -> {
              if (reported == null) {
                environment.observer().fenceLowered(environment.id());
              }
              done.accept(reported);
            }));
  }

  @Override
  public boolean isPartial() {
    return store.isPartial();
  }

  @Override
  public void markPartial() {
    store.markPartial();
    environment.reportDurable(FileFenceStore.PARTIAL);
  }

  @Override
  public void clearPartial(Consumer<@Nullable StorageFailure> done) {
    store.clearPartial(failure -> report(failure, done));
  }

  /** Delivers a result at the worker's clock, unless the process has ended. */
  private void report(@Nullable StorageFailure failure, Consumer<@Nullable StorageFailure> done) {
    environment
        .timeline()
        .after(
            0,
            () -> {
              if (lifetime.isRunning()) {
                done.accept(failure);
              }
            });
  }
}
