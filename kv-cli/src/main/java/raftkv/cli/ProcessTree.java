package raftkv.cli;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import raftkv.cli.common.RemainingTime;

/**
 * A child process and its descendants. A process that outlives its parent is no longer a
 * descendant, so those that were seen once are remembered until they exit.
 */
final class ProcessTree {
  private static final long POLL_NANOS = 20_000_000L;

  private final Process root;

  /** Parents come before their children, so that a killed child is not restarted. */
  private final Set<ProcessHandle> members = new LinkedHashSet<>();

  ProcessTree(Process root) {
    this.root = root;
    members.add(root.toHandle());
  }

  /** Adds new descendants, and forgets processes that have exited. */
  void refresh() {
    members.removeIf(member -> !member.isAlive());
    Set<ProcessHandle> found = new LinkedHashSet<>();
    for (ProcessHandle member : members) {
      if (!found.contains(member)) {
        member.descendants().forEach(found::add);
      }
    }
    members.addAll(found);
  }

  /** Sends SIGTERM to all processes, and SIGKILL to those that outlast the grace period. */
  void stop(Duration grace) {
    RemainingTime time = new RemainingTime(grace);
    refresh();
    members.forEach(ProcessHandle::destroy);
    while (!members.isEmpty() && !time.isOver()) {
      LockSupport.parkNanos(Math.min(POLL_NANOS, time.rest().toNanos()));
      refresh();
    }
    members.forEach(ProcessHandle::destroyForcibly);
    root.onExit().join();
  }
}
