package raftkv.cli.common;

import java.util.concurrent.CompletableFuture;

/** Does something if the process is ended from outside, by Ctrl-C for example. */
public final class AtExit {
  private final Thread hook;

  /** If the end is under way already, does it now, and does not return. */
  public AtExit(Runnable action) {
    hook = new Thread(action, "kv-cli-exit");
    try {
      Runtime.getRuntime().addShutdownHook(hook);
    } catch (IllegalStateException processEnds) {
      action.run();
      throw awaitEnd();
    }
  }

  /** Forgets the action, unless it is running already. */
  public void forget() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException processEnds) {
      // The action is running.
    }
  }

  /** Waits for the end of the process, which is under way. Never returns. */
  private static IllegalStateException awaitEnd() {
    new CompletableFuture<Void>().join();
    return new IllegalStateException("the process goes on");
  }
}
