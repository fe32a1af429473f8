package raftkv.cli;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.UUID;
import java.util.stream.Collectors;
import raftkv.os.OperatingSystem;

/**
 * A shell that kills a lock's command if kv-cli dies, before the lease can expire and the next
 * holder starts. kv-cli writes the command's process ids to the shell's stdin, which the kernel
 * closes however kv-cli ends.
 */
final class Watchdog implements AutoCloseable {
  /**
   * The last line can be half a second old, so the script looks for newer descendants. It stops
   * each process first, which then cannot fork. Linux lists children in /proc, and slim images have
   * no pgrep; macOS has only pgrep. The traps are for signals to the whole process group.
   *
   * <p>If kv-cli dies just as the command starts, no line arrives. Linux then finds the command by
   * the {@link #mark} in its environment, once it has had a moment to exec.
   */
  private static final String SCRIPT =
      """
      trap '' HUP INT QUIT TERM TSTP USR1 USR2 ALRM VTALRM PROF IO XCPU ABRT TRAP SYS
      end() {
        kill -s STOP $1
        for child in $(cat /proc/$1/task/*/children || pgrep -P $1); do end $child; done
        kill -s KILL $1
      }
      while read -r line; do known=$line; done
      known=${known-$(sleep 0.1; grep -lF "$0" /proc/[0-9]*/environ | cut -d / -f 3)}
      kill -s STOP $known
      for pid in $known; do end $pid; done
      """;

  /** A random text that the command must have in its environment. */
  final String mark;

  private final PrintStream pipe;
  private String lastLine = "";

  private Watchdog(String mark, OutputStream pipe) {
    this.mark = mark;
    this.pipe = new PrintStream(pipe, true, StandardCharsets.US_ASCII);
  }

  /** Returns one that does nothing. */
  static Watchdog none() {
    return new Watchdog("", OutputStream.nullOutputStream());
  }

  /** Starts one, except on Windows. */
  static Watchdog start() throws IOException {
    if (OperatingSystem.isWindows()) {
      return none();
    }
    String mark = UUID.randomUUID().toString();
    ProcessBuilder shell = new ProcessBuilder("/bin/sh", "-c", SCRIPT, mark);
    // The caller's variables must not change the script, and its PATH may lack the programs.
    shell.environment().clear();
    shell.redirectOutput(Redirect.DISCARD).redirectError(Redirect.DISCARD);
    return new Watchdog(mark, shell.start().getOutputStream());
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
    pipe.println();
    pipe.close();
  }
}
