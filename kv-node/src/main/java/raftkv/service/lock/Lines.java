package raftkv.service.lock;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Consumer;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.ports.EventLoop;
import raftkv.raft.Bytes;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.service.Responder;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.Permit;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.KvStateMachine;

/** The lines that calls on this node use. Bounds their memory, and their work per turn. */
final class Lines {
  /** The heap of a key's place in a line. */
  static final int KEY_BYTES = 90;

  private static final int STEPS_PER_TURN = 128;
  private static final long RETRY_NANOS = 200_000_000L;

  final KvService service;
  final KvStateMachine machine;
  final WatchRegistry watches;
  final EventLoop loop;
  final int maxKeys;
  private final Map<Bytes, WaitingLine> byName = new LinkedHashMap<>();
  private final SequencedSet<Task> due = new LinkedHashSet<>();
  private boolean scheduled;
  private long keys;
  private long nameBytes;

  /** Something that waits for a line or for the node. */
  interface Task {
    /** Takes the next step, if one is possible. May be called at any time. */
    void advance();

    /** Ends the task, because waiting longer would not help. */
    void refuse(Refusal refusal);

    /** Ends the task, because a step has thrown. */
    void fail(RuntimeException failure);
  }

  Lines(
      KvService service,
      KvStateMachine machine,
      WatchRegistry watches,
      EventLoop loop,
      int maxKeys) {
    this.service = service;
    this.machine = machine;
    this.watches = watches;
    this.loop = loop;
    this.maxKeys = maxKeys;
  }

  /** The line of a name. It closes itself when its last call leaves. */
  WaitingLine open(Bytes name) {
    WaitingLine line = byName.computeIfAbsent(name, key -> new WaitingLine(this, key));
    wake(line);
    return line;
  }

  void remove(Bytes name) {
    byName.remove(name);
  }

  /** Accounts for keys that a line has gained or lost. Over the limit, the longest line ends. */
  void resized(int addedKeys) {
    keys += addedKeys;
    if (keys > maxKeys) {
      Collections.max(byName.values(), Comparator.comparingInt(WaitingLine::size))
          .refuse(tooManyKeys());
    }
  }

  /** Charges a waiter's copies of a long name, which may take as much heap as the keys. */
  boolean tryChargeName(long bytes) {
    boolean fits = bytes == 0 || nameBytes == 0 || nameBytes + bytes <= (long) maxKeys * KEY_BYTES;
    nameBytes += fits ? bytes : 0;
    return fits;
  }

  void releaseName(long bytes) {
    nameBytes -= bytes;
  }

  static Refusal tooManyKeys() {
    return Refusal.overloaded("keys of locks and elections");
  }

  /** Advances a task soon. One delete can wake thousands, so they are spread over turns. */
  void wake(Task task) {
    due.add(task);
    if (!scheduled) {
      scheduled = true;
      loop.execute(this::advanceDue);
    }
  }

  private void advanceDue() {
    for (int i = 0; i < STEPS_PER_TURN && !due.isEmpty(); i++) {
      Task task = due.getFirst();
      due.remove(task);
      try {
        task.advance();
      } catch (RuntimeException failure) {
        task.fail(failure);
      }
    }
    scheduled = !due.isEmpty();
    if (scheduled) {
      loop.schedule(this::advanceDue, 0);
    }
  }

  /** If the task's caller does not qualify any more, ends the task and returns true. */
  boolean dismissIfDenied(Task task, Permit permit, Credentials caller) {
    Refusal denial = permit.enforce(caller, machine);
    if (denial != null) {
      task.refuse(denial);
    }
    return denial != null;
  }

  void afterPause(Runnable retry) {
    loop.schedule(retry, RETRY_NANOS);
  }

  /**
   * The responder of a task's read. A task outlasts elections, but not a fenced or removed node.
   */
  <A> Responder<A> retrying(Task task, Consumer<A> next, Runnable retry) {
    Consumer<Refusal> refused =
        refusal -> {
          if (refusal.reason() == Refusal.Reason.STATE_DIVERGED || watches.isSuspended()) {
            task.refuse(refusal);
          } else {
            afterPause(retry);
          }
        };
    return new Callbacks<>(next, refused, task::fail);
  }

  /** Runs the action when {@link #machine} may be read, or else the retry after a pause. */
  void read(Task task, ReadRequest.Consistency consistency, Runnable action, Runnable retry) {
    service.whenReadable(request(consistency), retrying(task, none -> {}, retry), action);
  }

  ReadRequest request(ReadRequest.Consistency consistency) {
    return new ReadRequest(consistency, loop.nowNanos() + RequestDeadline.DEFAULT_NANOS)
        .withHistory();
  }
}
