package raftkv.node.requests;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import raftkv.node.turn.NodeContext;
import raftkv.ports.StateMachine;

/**
 * Tells others that the state machine has changed. They are told nothing while its state may not be
 * read: during the replay of the log, and when this replica may differ. Owned by the loop.
 */
public final class ChangeListeners {
  private final NodeContext context;
  private final StateMachine machine;
  private final List<BooleanSupplier> listeners = new CopyOnWriteArrayList<>();
  private long toldIndex;
  private boolean more;

  ChangeListeners(NodeContext context, StateMachine machine) {
    this.context = context;
    this.machine = machine;
  }

  /** Can be called from any thread. */
  public void add(BooleanSupplier listener) {
    listeners.add(listener);
  }

  /**
   * Called at the end of each turn.
   *
   * @return whether a listener has more to do, so that another turn has to follow
   */
  public boolean check() {
    long applied = machine.appliedIndex();
    boolean readable = context.state.mayGiveResults() && applied >= context.state.replayTarget();
    if ((applied == toldIndex && !more) || !readable) {
      return false;
    }
    toldIndex = applied;
    more = false;
    for (BooleanSupplier listener : listeners) {
      more |= listener.getAsBoolean();
    }
    return more;
  }
}
