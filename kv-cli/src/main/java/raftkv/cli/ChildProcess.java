package raftkv.cli;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.Futures;
import raftkv.os.OperatingSystem;

/**
 * The user's command in {@code lock}, {@code elect} and {@code watch}. It gets the environment of
 * kv-cli's caller, and is stopped together with its descendants.
 */
final class ChildProcess {
  /** The longest time from SIGTERM to SIGKILL, unless a lock is held and renewed meanwhile. */
  static final Duration GRACE = Duration.ofSeconds(2);

  private static final Duration TREE_REFRESH = Duration.ofMillis(500);
  private static final long POLL_NANOS = 20_000_000L;

  /** The exit code after a signal is this plus its number. */
  private static final int SIGNAL_BASE = 128;

  private static final int LAST_SIGNAL = 64;

  /**
   * Java cannot tell a signal from an exit with its code. Scripts often exit with these two: git's
   * usage error is 129, and a pipe into head gives 141.
   */
  private static final Set<Integer> ORDINARY_CODES = Set.of(129, 141);

  private static final List<String> TERMINAL_FLAGS =
      List.of("KV_STDIN_TTY", "KV_STDOUT_TTY", "KV_STDERR_TTY");

  /** The programs that get relayed signals. Guarded by the class. */
  private static final Set<ChildProcess> RUNNING = new HashSet<>();

  private final Process process;
  private final Watchdog watchdog;

  /** Completes when the process has exited, and nothing is being written to it any more. */
  private final CompletableFuture<?> end;

  /**
   * A process that outlives its parent is no longer a descendant, so those that were seen once are
   * remembered until they exit. Parents come first, so that a killed child is not restarted.
   * Guarded by this.
   */
  private final Set<ProcessHandle> tree = new LinkedHashSet<>();

  /** The processes that were stopped after they had lost their parent. */
  private final Set<ProcessHandle> orphans = new LinkedHashSet<>();

  private boolean seeksOrphans = true;
  private BooleanSupplier stopsItsChildren = () -> false;

  private ChildProcess(Process process, byte @Nullable [] stdin, Watchdog watchdog) {
    this.process = process;
    this.watchdog = watchdog;
    tree.add(process.toHandle());
    watchdog.guard(tree);
    this.end =
        stdin == null
            ? process.onExit()
            : CompletableFuture.allOf(process.onExit(), feed(process, stdin));
  }

  /**
   * Runs a command line in the system's shell. Returns its exit code, or nothing if it was stopped
   * because kv-cli is exiting.
   */
  static OptionalInt runInShell(
      String line, Map<String, String> variables, byte[] stdin, Consumer<String> notes)
      throws InterruptedException {
    try (DelayedExit exit = new DelayedExit()) {
      return start(inShell(line), variables, stdin, Watchdog.none())
          .await(
              exit.requested(), () -> TREE_REFRESH, GRACE::minus, ChildProcess::killedAfter, notes);
    }
  }

  /** Returns the report of a SIGKILL. */
  static String killedAfter(Duration waited) {
    return "sent SIGKILL to the command, " + LeaseCommand.seconds(waited) + " after SIGTERM";
  }

  private static List<String> inShell(String line) {
    // cmd expands %NAME% before it parses the line. /v:on adds !NAME!, whose value stays text.
    return OperatingSystem.isWindows()
        ? List.of("cmd.exe", "/d", "/v:on", "/s", "/c", '"' + line + '"')
        : List.of("sh", "-c", line);
  }

  /**
   * Starts a program, which shares stdout and stderr with this process.
   *
   * @param stdin the program's input, or null to share stdin too
   * @throws UsageError if it cannot be started
   */
  static synchronized ChildProcess start(
      List<String> words,
      Map<String, String> variables,
      byte @Nullable [] stdin,
      Watchdog watchdog) {
    ProcessBuilder program = new ProcessBuilder(words).inheritIO();
    if (stdin != null) {
      program.redirectInput(ProcessBuilder.Redirect.PIPE);
    }
    undoLauncher(program.environment());
    program.environment().putAll(variables);
    try {
      ChildProcess child = new ChildProcess(program.start(), stdin, watchdog);
      RUNNING.add(child);
      return child;
    } catch (IOException noSuchProgram) {
      throw new UsageError("cannot run '" + words.get(0) + "': " + noSuchProgram.getMessage());
    }
  }

  /** Sends a signal to the running program, if there is one. Java can send only TERM and KILL. */
  static synchronized void signal(String name) throws IOException {
    for (ChildProcess child : RUNNING) {
      // If the signal ends the program, its children can no longer be found.
      if (child.refreshTree().contains(child.process.toHandle())) {
        String kill = "kill -s " + name + " " + child.process.pid();
        new ProcessBuilder("/bin/sh", "-c", kill).inheritIO().start().onExit().join();
      }
    }
  }

  /** Undoes the changes that {@code bin/kv-cli} and its shell make to the environment. */
  private static void undoLauncher(Map<String, String> environment) {
    environment.remove(UndecodableArgument.AS_TYPED);
    if (!environment.keySet().containsAll(TERMINAL_FLAGS)) {
      return;
    }
    TERMINAL_FLAGS.forEach(environment::remove);
    for (String name : List.of("LC_ALL", "LANGUAGE")) {
      String original = environment.remove("KV_CALLER_" + name);
      environment.compute(name, (key, launchers) -> original);
    }
    String dropped = environment.remove("KV_CALLER_DROPPED");
    byte[] variables = Base64.getMimeDecoder().decode(dropped == null ? "" : dropped);
    for (String variable : new String(variables, StandardCharsets.UTF_8).split("\0", -1)) {
      int equals = variable.indexOf('=');
      if (equals > 0) {
        environment.putIfAbsent(variable.substring(0, equals), variable.substring(equals + 1));
      }
    }
  }

  /** Writes on a thread of its own, because the write blocks if the program does not read. */
  private static CompletableFuture<Void> feed(Process process, byte[] stdin) {
    return CompletableFuture.runAsync(
        () -> {
          try (OutputStream pipe = process.getOutputStream()) {
            pipe.write(stdin);
          } catch (IOException notRead) {
            // The program's exit code says whether it failed.
          }
        },
        task -> new Thread(task, "kv-cli-stdin").start());
  }

  /** While the condition holds, descendants get SIGTERM only after the program has exited. */
  ChildProcess stoppingItsChildrenWhile(BooleanSupplier condition) {
    stopsItsChildren = condition;
    return this;
  }

  /**
   * Waits for the program, and returns its exit code, or nothing if it had to be stopped.
   *
   * @param stop the program is stopped when this completes
   * @param timeToRun it is also stopped when this becomes negative
   * @param graceLeft gives the time until SIGKILL for the time since SIGTERM; it is polled
   * @param killReport describes a SIGKILL, given the time since SIGTERM
   * @param notes gets the reports, after the last signal because it may block
   */
  OptionalInt await(
      CompletableFuture<?> stop,
      Supplier<Duration> timeToRun,
      UnaryOperator<Duration> graceLeft,
      Function<Duration, String> killReport,
      Consumer<String> notes)
      throws InterruptedException {
    CompletableFuture<?> event = CompletableFuture.anyOf(end, stop);
    boolean hasExited;
    try {
      while (!event.isDone() && !timeToRun.get().isNegative()) {
        Futures.await(event, Collections.min(List.of(TREE_REFRESH, timeToRun.get())));
        refreshTree();
      }
    } finally {
      hasExited = !process.isAlive();
      // Ctrl-C reaches the program directly, which may leave its children behind.
      if (!hasExited || stop.isDone() || isSignal(process.exitValue())) {
        seeksOrphans = !hasExited || stop.isDone() || !ORDINARY_CODES.contains(process.exitValue());
        stopTree(graceLeft, waited -> notes.accept(killReport.apply(waited)));
        reportOrphans(notes);
      }
      synchronized (ChildProcess.class) {
        RUNNING.remove(this);
      }
    }
    return hasExited ? OptionalInt.of(process.exitValue()) : OptionalInt.empty();
  }

  /** Higher codes, such as the 255 of ssh, are the program's own. */
  private static boolean isSignal(int exitCode) {
    return exitCode > SIGNAL_BASE && exitCode <= SIGNAL_BASE + LAST_SIGNAL;
  }

  private void reportOrphans(Consumer<String> notes) {
    if (!orphans.isEmpty()) {
      notes.accept(
          "stopped processes that the command had left behind: "
              + orphans.stream().map(each -> "" + each.pid()).collect(Collectors.joining(", "))
              + "; to keep one running, start it with 'setsid -f'");
    }
  }

  /**
   * The same as {@link #refreshTree}, after a search for the mark, which is slower.
   *
   * @param signaled these do not count as orphans, because the stop itself has ended their parents
   */
  private synchronized List<ProcessHandle> refreshWithOrphans(List<ProcessHandle> signaled) {
    tree.addAll(seeksOrphans ? watchdog.findMarked(process) : List.of());
    List<ProcessHandle> alive = refreshTree();
    alive.stream().filter(each -> !signaled.contains(each) && isOrphan(each)).forEach(orphans::add);
    return alive;
  }

  private boolean isOrphan(ProcessHandle member) {
    return member.pid() != process.pid()
        && member.parent().filter(parent -> !tree.contains(parent)).isPresent();
  }

  /** Adds new descendants, forgets processes that have exited, and returns the rest. */
  private synchronized List<ProcessHandle> refreshTree() {
    tree.removeIf(member -> !member.isAlive() || isZombie(member));
    Set<ProcessHandle> found = new LinkedHashSet<>();
    for (ProcessHandle member : tree) {
      if (!found.contains(member)) {
        member.descendants().forEach(found::add);
      }
    }
    tree.addAll(found);
    watchdog.guard(tree);
    return List.copyOf(tree);
  }

  /**
   * Java takes a zombie for alive. In a container without an init process, an orphan remains one
   * forever.
   */
  private static boolean isZombie(ProcessHandle member) {
    try {
      Path file = Path.of("/proc", Long.toString(member.pid()), "status");
      String status = Files.readString(file, StandardCharsets.ISO_8859_1);
      return status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n");
    } catch (IOException goneOrNotLinux) {
      return false;
    }
  }

  /** Sends SIGTERM to all processes, and SIGKILL to those that outlast the grace period. */
  private void stopTree(UnaryOperator<Duration> graceLeft, Consumer<Duration> onKill) {
    List<ProcessHandle> alive = refreshWithOrphans(List.of());
    long startNanos = System.nanoTime();
    ProcessHandle program = process.toHandle();
    program.destroy();
    boolean areAllAsked = false;
    while (!alive.isEmpty() || watchdog.isSearching()) {
      if (!areAllAsked && !(process.isAlive() && stopsItsChildren.getAsBoolean())) {
        areAllAsked = true;
        alive.stream().filter(member -> !member.equals(program)).forEach(ProcessHandle::destroy);
      }
      Duration waited = Duration.ofNanos(System.nanoTime() - startNanos);
      long leftNanos = graceLeft.apply(waited).toNanos();
      if (leftNanos <= 0) {
        alive.forEach(ProcessHandle::destroyForcibly);
        refreshWithOrphans(alive).forEach(ProcessHandle::destroyForcibly);
        if (!alive.isEmpty()) {
          onKill.accept(waited);
        }
        break;
      }
      LockSupport.parkNanos(Math.min(POLL_NANOS, leftNanos));
      alive = refreshTree();
      if (alive.isEmpty()) {
        // The stop itself may have left orphans.
        alive = refreshWithOrphans(List.of());
        areAllAsked = false;
      }
    }
    process.onExit().join();
  }
}
