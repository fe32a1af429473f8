package raftkv.service.watch;

import java.util.List;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.errors.Refusal;
import raftkv.state.model.KeyRange;
import raftkv.state.store.History;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Quota;
import raftkv.state.watch.Selection;
import raftkv.state.watch.Watch;

/** A watch for the server's own use, such as waiting for a lock. Owned by the loop. */
public final class ChangeFeed extends Subscriber {
  private static final Logger LOG = LogManager.getLogger(ChangeFeed.class);

  /** Receives the changes. It may open and close feeds. */
  public interface Listener {
    /**
     * Offers whole revisions in order. The state may be read, and may be newer than they are.
     *
     * @return false to leave them unread and pause the feed until {@link ChangeFeed#resume}
     */
    boolean changes(List<History.Change> changes);

    /** The feed has closed: {@code COMPACTED} if it missed changes, else {@code NOT_READY}. */
    void ended(Refusal refusal);

    /** Users, roles or permissions have changed. It must not open or close feeds here. */
    default void rightsChanged() {}
  }

  private final WatchRegistry registry;
  private final Listener listener;
  private final Watch watch;
  private boolean paused;

  ChangeFeed(WatchRegistry registry, KeyRange range, long from, Listener listener) {
    this.registry = registry;
    this.listener = listener;
    registry.register(this);
    this.watch = registry.watches.open(Selection.of(range), from, () -> registry.enqueue(this));
  }

  /** Continues after the listener has declined changes. */
  public void resume() {
    paused = false;
    registry.schedule(this);
  }

  /** Closes the feed. The listener is not called again. */
  public void close() {
    watch.close();
    registry.unregister(this);
  }

  @Override
  boolean serve(Quota quota) {
    if (watch.isCompacted()) {
      end(registry.compacted());
    } else if (!paused && watch.hasUnread()) {
      Batch batch = watch.peek(registry.limits.messageBytes(), quota);
      quota.spendBytes(batch.bytes());
      paused = !batch.changes().isEmpty() && !listener.changes(batch.changes());
      // The listener may have closed the feed.
      if (!paused && watch.hasUnread()) {
        watch.advance(batch);
      }
    }
    return !paused && watch.hasUnread();
  }

  @Override
  void onRightsChanged() {
    listener.rightsChanged();
  }

  @Override
  void end(Refusal refusal) {
    close();
    listener.ended(refusal);
  }

  @Override
  void fail(RuntimeException failure) {
    LOG.warn("a change listener failed", failure);
    end(Refusal.notReady("internal error; see the node's log"));
  }
}
