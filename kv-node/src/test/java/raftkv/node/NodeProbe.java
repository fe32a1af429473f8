package raftkv.node;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.boot.Instrumentation;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.node.recovery.LogRestoration;
import raftkv.ports.LogCapacity;
import raftkv.ports.LogStore;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateMachine;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogSpan;
import raftkv.state.KvStateMachine;
import raftkv.storage.wal.SegmentedWal;

/**
 * Records what a node does with its storage and state, and lets a test override what the log
 * reports about its disk. The counters continue across restarts.
 */
public final class NodeProbe implements Instrumentation {
  /** If not null, the log reports this capacity or shortage in place of its own. */
  public @Nullable LogCapacity room;

  public @Nullable Shortage shortage;

  /** The log reports a full disk while its files are larger than this. */
  long diskBytes = Long.MAX_VALUE;

  /** Limits each read of the log. */
  int entriesPerRead = Integer.MAX_VALUE;

  /** Runs before each command is applied. */
  public Runnable onCommand = () -> {};

  Runnable onRaiseProposed = () -> {};

  /** Decides when the node learns that a write is durable. */
  Executor forces = Runnable::run;

  /** The entries that the present process has applied. */
  final List<LogEntry> applied = new ArrayList<>();

  final List<LogRestoration.Result> repairs = new ArrayList<>();

  /** The highest index through which the node has allowed the log to be deleted. */
  long compactedIndex;

  /** The numbers of snapshots that were saved, received and hurried. */
  int taken;

  int arrived;
  int hurried;

  /** How often the node has abandoned a checkpoint. */
  int abandoned;

  SnapshotStore snapshots;
  private SegmentedWal wal;

  long logFileBytes() {
    return wal.files().bytes();
  }

  /** The index of the newest snapshot, or 0. */
  long snapshotIndex() {
    SnapshotFile newest = snapshots.newest();
    return newest == null ? 0 : newest.meta().lastIncluded().index();
  }

  @Override
  public LogStore log(SegmentedWal log) {
    wal = log;
    return intercept(
        LogStore.class,
        log,
        (method, args, real) ->
            switch (method) {
              case "room" ->
                  logFileBytes() > diskBytes
                      ? LogCapacity.RESERVE
                      : room == null ? real.call() : room;
              case "shortage" -> shortage == null ? real.call() : shortage;
              case "load" -> {
                LogSpan span = (LogSpan) args[0];
                long last = Math.min(span.lastIndex(), span.firstIndex() + entriesPerRead - 1);
                args[0] = new LogSpan(span.term(), span.firstIndex(), last);
                yield real.call();
              }
              case "compact" -> {
                compactedIndex = Math.max(compactedIndex, (long) args[0]);
                yield real.call();
              }
              default -> real.call();
            });
  }

  @Override
  public LogStore.Listener completions(LogStore.Listener completions) {
    return new LogStore.Listener() {
      @Override
      public void persisted(long ticket) {
        forces.execute(() -> completions.persisted(ticket));
      }

      @Override
      public void failed(StorageFailure failure) {
        completions.failed(failure);
      }
    };
  }

  @Override
  public StateMachine machine(KvStateMachine machine) {
    applied.clear();
    return intercept(
        StateMachine.class,
        machine,
        (method, args, real) ->
            switch (method) {
              case "apply" -> apply(machine, (LogEntry) args[0]);
              case "raiseCommand" -> {
                onRaiseProposed.run();
                yield real.call();
              }
              default -> real.call();
            });
  }

  private Bytes apply(KvStateMachine machine, LogEntry entry) {
    if (entry.kind() == EntryKind.COMMAND) {
      onCommand.run();
    }
    Bytes answer = machine.apply(entry);
    applied.add(entry);
    return answer;
  }

  @Override
  public SnapshotStore snapshots(SnapshotStore store) {
    snapshots = store;
    return intercept(
        SnapshotStore.class,
        store,
        (method, args, real) ->
            switch (method) {
              case "save" -> {
                args[2] = counting(args[2]);
                yield real.call();
              }
              case "receive" -> counted((SnapshotStore.Incoming) real.call());
              case "abandon" -> {
                abandoned++;
                yield real.call();
              }
              case "hurry" -> {
                hurried++;
                yield real.call();
              }
              default -> real.call();
            });
  }

  private SnapshotStore.Incoming counted(SnapshotStore.Incoming incoming) {
    return intercept(
        SnapshotStore.Incoming.class,
        incoming,
        (method, args, real) -> {
          if (method.equals("finish")) {
            args[0] = counting(args[0]);
          }
          return real.call();
        });
  }

  @SuppressWarnings("unchecked")
  private Consumer<Object> counting(Object done) {
    return result -> {
      taken += result instanceof SnapshotStore.Saved.Durable ? 1 : 0;
      arrived += result instanceof SnapshotStore.Received.Durable ? 1 : 0;
      ((Consumer<Object>) done).accept(result);
    };
  }

  @Override
  public void replacesLog(LogRestoration.Result result) {
    repairs.add(result);
  }

  /** Sees each call of a port. It may change the arguments before it makes the real call. */
  private interface Interceptor {
    @Nullable Object around(String method, Object[] args, Callable<Object> real) throws Exception;
  }

  /** Avoids an access check and a new lambda for each call, which are both slow without C2. */
  private static <T> T intercept(Class<T> port, T target, Interceptor interceptor) {
    Set<Method> accessible = ConcurrentHashMap.newKeySet();
    return port.cast(
        Proxy.newProxyInstance(
            port.getClassLoader(),
            new Class<?>[] {port},
            (proxy, method, args) -> {
              if (!accessible.contains(method)) {
                method.setAccessible(true);
                accessible.add(method);
              }
              try {
                return interceptor.around(
                    method.getName(), args, new RealCall(target, method, args));
              } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
              }
            }));
  }

  private static final class RealCall implements Callable<Object> {
    private final Object target;
    private final Method method;
    private final Object[] args;

    RealCall(Object target, Method method, Object[] args) {
      this.target = target;
      this.method = method;
      this.args = args;
    }

    @Override
    public Object call() throws ReflectiveOperationException {
      return method.invoke(target, args);
    }
  }
}
