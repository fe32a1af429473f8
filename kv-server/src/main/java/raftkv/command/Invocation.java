package raftkv.command;

import java.io.PrintStream;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine;

/**
 * One run of a tool.
 *
 * @param arguments those after the tool's name, as typed
 * @param out for the results
 * @param nowMillis the Unix time, from which a duration ago is counted
 * @param atExit registers a task to run when the process is terminated
 */
public record Invocation(
    CommandLine command,
    List<String> arguments,
    PrintStream out,
    Progress progress,
    long nowMillis,
    Consumer<Runnable> atExit,
    Surroundings surroundings) {
  /** Prints a line on stderr, after the tool's name. */
  public void note(String line) {
    progress.note(line);
  }
}
