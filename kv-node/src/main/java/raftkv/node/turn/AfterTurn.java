package raftkv.node.turn;

import java.util.ArrayList;
import java.util.List;

/** Runs tasks at the end of a turn, in the order in which they were added. Owned by the loop. */
public final class AfterTurn {
  private final Inbox inbox;
  private final List<Runnable> tasks = new ArrayList<>();
  private boolean inTurn;

  public AfterTurn(Inbox inbox) {
    this.inbox = inbox;
  }

  public void turnBegins() {
    inTurn = true;
  }

  /**
   * Adds a task. Between turns, for example when a forwarded write is answered, the tasks run after
   * the loop's present task.
   */
  public void add(Runnable task) {
    if (!inTurn && tasks.isEmpty()) {
      inbox.onLoop(this::run);
    }
    tasks.add(task);
  }

  public void run() {
    inTurn = false;
    for (int i = 0; i < tasks.size(); i++) {
      tasks.get(i).run();
    }
    tasks.clear();
  }
}
