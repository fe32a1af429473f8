package raftkv.cli;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import raftkv.os.OperatingSystem;

/**
 * A shell that kills a lock's command if kv-cli dies, before the lease can expire and the next
 * holder starts. kv-cli writes the command's process ids to the shell's stdin, which the kernel
 * closes however kv-cli ends.
 */
final class Watchdog implements AutoCloseable {
  /**
   * A process whose parent has exited, as after {@code (worker &)}, is no longer a descendant.
   * Linux still finds it by the {@link #mark} in its environment. {@code marked} prints those in
   * the given sessions, which are kv-cli's and one that the command may lead. Any other is a
   * daemon. With -F, BusyBox's grep would see only the first variable.
   */
  private static final String SEARCH =
      """
      session() { read -r stat </proc/$1/stat && set -- ${stat##*) } && echo $4; }
      all() { grep -l "$0" /proc/[0-9]*/environ | cut -d / -f 3; }
      marked() { for p in $(all); do case $(session $p) in "$1" | "$2") echo $p ;; esac; done; }
      own=$(session $PPID)
      """;

  /**
   * The first line is the command's id. The last can be half a second old, so the script looks for
   * newer descendants. It stops each process first, which then cannot fork. Linux lists children in
   * /proc, and slim images have no pgrep; macOS has only pgrep. The traps are for signals to the
   * whole process group or service. The search is repeated, because a process may fork and exit
   * during it.
   *
   * <p>If kv-cli dies just as the command starts, no line arrives. Linux then finds the command by
   * its mark, once it has had a moment to exec.
   */
  private static final String SCRIPT =
      """
      trap '' HUP INT QUIT TERM TSTP USR1 USR2 ALRM VTALRM PROF IO XCPU ABRT TRAP SYS
      end() {
        kill -s STOP $1
        for child in $(cat /proc/$1/task/*/children || pgrep -P $1); do end $child; done
        kill -s KILL $1
      }
      echo ready
      while read -r line; do first=${first-$line} known=$line; done
      [ "$known" != released ] || exit
      known=${known-$(sleep 0.1; all)}
      kill -s STOP $known
      for pid in $known; do end $pid; done
      for round in 1 2 3; do for pid in $(marked $own $first); do end $pid; done; done
      """;

  /** SIGKILL for kv-cli's process group can miss the command, so it must miss the watchdog too. */
  private static final String DETACH = "exec $(command -pv setsid) /bin/sh -c \"$1\" \"$0\"";

  /** A process that hangs in the kernel can block the search, and the lease may be expiring. */
  private static final long SEARCH_MILLIS = 500;

  /** A search that takes longer than this hangs, and no longer delays the release of the lock. */
  private static final long HUNG_SEARCH_NANOS = 10_000_000_000L;

  /** A random text that the command must have in its environment. */
  final String mark;

  private final PrintStream pipe;
  private String lastLine = "";
  private @Nullable Process search;
  private long searchStartNanos;

  private Watchdog(String mark, OutputStream pipe) {
    this.mark = mark;
    this.pipe = new PrintStream(pipe, true, StandardCharsets.US_ASCII);
  }

  /** Returns one that does nothing. */
  static Watchdog none() {
    return new Watchdog("", OutputStream.nullOutputStream());
  }

  /** Starts one, except on Windows, and waits until it has left the process group. */
  static Watchdog start() throws IOException {
    if (OperatingSystem.isWindows()) {
      return none();
    }
    String mark = UUID.randomUUID().toString();
    Process shell = run(DETACH, mark, SEARCH + SCRIPT);
    if (shell.getInputStream().read() < 0) {
      throw new IOException("its shell has exited");
    }
    return new Watchdog(mark, shell.getOutputStream());
  }

  private static Process run(String script, String mark, String argument) throws IOException {
    ProcessBuilder shell = new ProcessBuilder("/bin/sh", "-c", script, mark, argument);
    // The caller's variables must not change the script, and its PATH may lack the programs.
    shell.environment().clear();
    return shell.redirectError(Redirect.DISCARD).start();
  }

  /**
   * Returns the processes that {@link #SEARCH} finds for a command; none if it fails. If it is
   * slow, as among thousands of processes, a later call returns them.
   */
  List<ProcessHandle> findMarked(Process command) {
    if (mark.isEmpty()) {
      return List.of();
    }
    try {
      if (search == null) {
        search = run(SEARCH + "marked $own $1", mark, "" + command.pid());
        searchStartNanos = System.nanoTime();
      }
      search.onExit().completeOnTimeout(search, SEARCH_MILLIS, TimeUnit.MILLISECONDS).join();
      if (search.isAlive()) {
        return List.of();
      }
      List<String> ids = search.inputReader().lines().toList();
      search = null;
      return ids.stream().flatMap(id -> ProcessHandle.of(Long.parseLong(id)).stream()).toList();
    } catch (IOException cannotFork) {
      return List.of();
    }
  }

  /** Whether it is worth calling {@link #findMarked} again for the result of the last search. */
  boolean isSearching() {
    return search != null && System.nanoTime() - searchStartNanos < HUNG_SEARCH_NANOS;
  }

  /** Replaces the processes to kill. Parents come first. */
  void guard(Collection<ProcessHandle> processes) {
    String line = processes.stream().map(each -> "" + each.pid()).collect(Collectors.joining(" "));
    if (!line.equals(lastLine)) {
      lastLine = line;
      pipe.println(lastLine);
    }
  }

  /** Ends the watchdog, which kills nothing. */
  @Override
  public void close() {
    pipe.println("released");
    pipe.close();
  }
}
