package raftkv.cli;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.options.RootCommand;
import raftkv.client.KeyRange;
import raftkv.client.KvException;
import raftkv.client.ListPage;
import raftkv.client.LockOptions;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.Watch;
import raftkv.client.WatchOptions;

/**
 * The loop of {@code watch --on-change}. Each run of the command has a watch of its own:
 *
 * <pre>
 *   watch from now --&gt; run the command --&gt; await the watch's first event --&gt; repeat
 * </pre>
 *
 * <p>The command can read every change from before the watch, and any later one causes the next
 * run. So no change is missed, and there is never a backlog of events.
 *
 * <p>A run that fails is repeated, because an outage may have kept it from reading the last change.
 *
 * <p>A restored cluster is followed, but the command never runs for a wiped one. So before each
 * run, a read shows which cluster the nodes belong to.
 */
final class ChangeTrigger {
  private static final Duration MIN_PAUSE = Duration.ofSeconds(1);
  private static final Duration MAX_PAUSE = Duration.ofMinutes(1);

  private final RootCommand root;
  private final KeyRange keys;
  private final String command;

  ChangeTrigger(RootCommand root, KeyRange keys, String command) {
    this.root = root;
    this.keys = keys;
    this.command = command;
  }

  /**
   * Runs until interrupted, or until the cluster is wiped. Returns the exit code.
   *
   * @throws KvException if the first watch cannot start, or a later one is refused for good
   */
  int run() throws InterruptedException {
    Duration pause = Duration.ZERO;
    ListPage known = null;
    for (Watch next = watch(); ; next = despiteOutage(this::watch)) {
      try (Watch watch = next) {
        ListPage found = despiteOutage(this::firstKey);
        if (known != null && !continues(known, found)) {
          root.note(
              ("the nodes now belong to another cluster (" + found.by().clusterId() + "), which")
                  + " is behind the old one or lacks the keys: restart the watch to follow it");
          return ExitCode.REFUSED;
        }
        known = found;
        int code = ChildProcess.runInShell(command, Map.of(), new byte[0], root::note).orElse(0);
        pause = code == 0 ? Duration.ZERO : pauseAfter(pause);
        if (code != 0) {
          root.note(
              "the command exited with code " + code + "; retrying in " + pause.toSeconds() + " s");
        }
        var _ = watch.next(code == 0 ? LockOptions.FOREVER : pause);
      } catch (KvException failure) {
        // The compacted history may have held a change, and a restore may have undone one.
        if (!List.of(KvException.COMPACTED, KvException.CLUSTER_MISMATCH)
            .contains(failure.reason())) {
          throw failure;
        }
      }
    }
  }

  /** Whether a read is of the same cluster as an earlier one, or of a restore of it. */
  private static boolean continues(ListPage known, ListPage found) {
    return found.by().clusterId().equals(known.by().clusterId())
        || (found.index() > known.index()
            && (known.entries().isEmpty() || !found.entries().isEmpty()));
  }

  /** Returns the pause after a failed run, given the one before that run. */
  static Duration pauseAfter(Duration last) {
    return last.isZero() ? MIN_PAUSE : Collections.min(List.of(last.multipliedBy(2), MAX_PAUSE));
  }

  private Watch watch() {
    return root.client().watch(keys, WatchOptions.NOW);
  }

  private ListPage firstKey() {
    PageRequest first = PageRequest.of(keys).withSize(1).with(PageRequest.Part.KEYS);
    return root.client().list(first, ReadMode.LINEARIZABLE);
  }

  private <T> T despiteOutage(Supplier<T> call) throws InterruptedException {
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return call.get();
      } catch (KvException failure) {
        if (!failure.isTransient() && !failure.reason().equals("TOO_MANY_STREAMS")) {
          throw failure;
        }
        if (isFirst) {
          root.note("waiting for the cluster: " + failure.getMessage());
        }
        Thread.sleep(MIN_PAUSE.toMillis());
      }
    }
  }
}
