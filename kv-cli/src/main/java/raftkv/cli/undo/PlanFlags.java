package raftkv.cli.undo;

import picocli.CommandLine.Option;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.output.Terminal;

/** The options that revert and sync share. */
public final class PlanFlags {
  @Option(names = "--diff", description = "Show how each value will change.")
  private boolean diff;

  @Option(names = "--dry-run", description = "List all changes, and write nothing.")
  private boolean dryRun;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Option(
      names = "--replace-leased",
      description = "Also overwrite keys that have a lease or TTL, except those of locks.")
  private boolean replaceLeased;

  boolean showsDiff() {
    return diff;
  }

  public boolean isDryRun() {
    return dryRun;
  }

  /** For an option that implies --dry-run. */
  public void makeDryRun() {
    dryRun = true;
  }

  public boolean isConfirmed() {
    return yes;
  }

  /** Refuses to read stdin if a person would have to answer on it. */
  public void checkSource(String from, Terminal terminal) {
    boolean isWatched = terminal.isErrTerminal() || terminal.isOutTerminal();
    if (Input.isStdin(from) && !yes && !dryRun && isWatched) {
      throw new UsageError("--from - leaves no stdin for the confirmation: add --yes or --dry-run");
    }
  }

  /** Creates an empty plan. */
  public RevertPlan newPlan(Terminal terminal) {
    RevertPlan plan = new RevertPlan(terminal.temporaryDirectory(), diff);
    if (replaceLeased) {
      plan.replaceLeasedKeys();
    }
    return plan;
  }
}
