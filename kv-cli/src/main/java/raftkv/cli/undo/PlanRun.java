package raftkv.cli.undo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.OptionalInt;
import raftkv.cli.common.AtExit;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.FailureReporter;
import raftkv.cli.common.FileError;
import raftkv.cli.common.Json;
import raftkv.cli.common.Pages;
import raftkv.cli.common.Progress;
import raftkv.cli.common.ResultPrinter;
import raftkv.cli.common.RootCommand;
import raftkv.cli.undo.RevertPlan.Action;
import raftkv.cli.undo.RevertPlan.Change;
import raftkv.client.CountResult;
import raftkv.client.KeyRange;
import raftkv.client.KvException;
import raftkv.client.session.Outcome;

/** The steps that revert and sync share: compare, list the changes, ask, write, and report. */
public final class PlanRun {
  /** Unless more is requested, so that the summary does not drown. */
  private static final int MAX_LISTED = 100;

  private final RootCommand shared;
  private final Verb verb;
  private final KeyRange keys;
  private final RevertPlan plan;
  private final PlanFlags flags;
  private final ResultPrinter results;
  private final UndoPrinter printer;
  private final Json summary;
  private long listed;

  /** The command, as messages name it. */
  public enum Verb {
    REVERT("revert", "reverted"),
    SYNC("sync", "synced");

    private final String command;
    private final String done;

    Verb(String command, String done) {
      this.command = command;
      this.done = done;
    }
  }

  /** Takes an empty plan, and the JSON object to which the result is added. */
  public PlanRun(
      RootCommand shared,
      Verb verb,
      KeyRange keys,
      RevertPlan plan,
      PlanFlags flags,
      Json summary) {
    this.shared = shared;
    this.verb = verb;
    this.keys = keys;
    this.plan = plan;
    this.flags = flags;
    this.summary = summary;
    this.results = new ResultPrinter(shared);
    this.printer = new UndoPrinter(shared, keys);
  }

  /** Reports a failure of a plan's file, and returns the exit code. */
  public static int reportTemporaryFile(RootCommand shared, Verb verb, UncheckedIOException e) {
    Path directory = shared.terminal().temporaryDirectory();
    shared.note(
        verb.command + ": cannot keep the changes in " + directory + ": " + FileError.describe(e));
    shared.note("set TMPDIR to a directory with room for the values");
    return ExitCode.UNAVAILABLE;
  }

  /** Fills the plan, from the state that was counted and a target with that many entries. */
  public void compare(CountResult now, RevertPlan.State target, long entries) throws IOException {
    RevertPlan.State current = RevertPlan.stateAt(shared.client(), keys, now.by().appliedIndex());
    long total = now.count() + entries;
    try (Progress bar = progress("entries compared", total)) {
      plan.compare(current, target, done -> bar.show(Math.min(done, total), System.nanoTime()));
      bar.end(total, System.nanoTime());
    }
    plan.readLimits(shared.client());
  }

  /** Creates a progress bar, which is hidden for short runs. */
  private Progress progress(String label, long total) {
    Progress bar = shared.progress(total > Pages.MAX_ENTRIES ? total : 0);
    if (total > Pages.MAX_ENTRIES) {
      bar.logWhenHidden("kv-cli: " + label);
    }
    return bar;
  }

  /** Lists the changes. */
  public void list() {
    plan.forEach(this::list);
    if (listed > MAX_LISTED) {
      printer.hint("and " + (listed - MAX_LISTED) + " more, which --dry-run lists");
    }
  }

  private void list(Change change) {
    boolean isSkipped = change.action() == Action.SKIP;
    if (isSkipped || listsAll() || listed++ < MAX_LISTED) {
      String operation = change.action().name().toLowerCase(Locale.ROOT);
      printer.printChange(
          operation,
          change.key(),
          new Json().with("operation", operation).withKey("key", change.key()),
          flags.showsDiff() && !isSkipped ? Diff.of(change.current(), change.target()) : null);
    }
  }

  private boolean listsAll() {
    return flags.isDryRun() || flags.showsDiff() || results.isJson();
  }

  /** Sums up the changes. {@code target} names what a repeated command must be given again. */
  public void describe(String target) {
    for (Action action : Action.values()) {
      summary.with(action.name().toLowerCase(Locale.ROOT), plan.count(action));
    }
    if (plan.count(Action.SKIP) > 0) {
      String remedy = verb == Verb.SYNC ? "; --replace-leased overwrites those in the source" : "";
      printer.hint(
          "skipping " + keyCount(plan.count(Action.SKIP)) + " with a lease or TTL" + remedy);
    }
    if (plan.writes() > 0) {
      printer.hint(
          (plan.count(Action.CREATE) + " to create, " + plan.count(Action.UPDATE))
              + (" to update, " + plan.count(Action.DELETE) + " to delete, ")
              + (plan.isAtomic()
                  ? "in one transaction"
                  : ("not atomically: if the " + verb.command + " is interrupted, ")
                      + ("repeat it with the same " + target)));
    }
  }

  /** Writes the plan, unless this is a dry run or the user declines. Returns the exit code. */
  public int confirmAndWrite() throws IOException {
    return confirmAndWrite(false).orElseThrow();
  }

  /**
   * The same, for a caller that may plan again.
   *
   * @return nothing, if {@code mayPlanAgain} and a conflict has prevented every write
   */
  public OptionalInt confirmAndWrite(boolean mayPlanAgain) throws IOException {
    if (flags.isDryRun() || plan.writes() == 0) {
      String text =
          plan.writes() == 0 ? "nothing to " + verb.command : "dry run: nothing was changed";
      summary.with("atomic", plan.isAtomic()).with("dry_run", flags.isDryRun());
      results.print(text, summary.with(verb.done, 0).with("conflicts", 0));
      return OptionalInt.of(ExitCode.DONE);
    }
    if (!flags.isConfirmed()
        && shared.terminal().needsConfirmation()
        && !shared.terminal().confirm(verb.command + " " + keyCount(plan.writes()) + "? [y/N] ")) {
      results.note("nothing was changed");
      return OptionalInt.of(ExitCode.NOT_MET);
    }
    return write(mayPlanAgain);
  }

  private OptionalInt write(boolean mayPlanAgain) {
    Revert revert = new Revert(shared.client(), plan, this::listConflict);
    AtExit interrupt = new AtExit(() -> stop(revert, "the interrupt"));
    try (Progress bar = progress("keys " + verb.done, plan.writes())) {
      revert.run(done -> bar.show(done, System.nanoTime()));
      if (revert.isStopped()) {
        return OptionalInt.of(ExitCode.NOT_MET);
      }
      bar.end(plan.writes(), System.nanoTime());
    } catch (KvException failure) {
      stop(revert, "this failed:");
      int code =
          new FailureReporter(shared).report(verb.command, failure, "repeat the " + verb.command);
      // If a transaction was applied but its response is lost, its guards may have failed.
      return OptionalInt.of(failure.outcome() == Outcome.APPLIED ? ExitCode.UNKNOWN : code);
    } finally {
      interrupt.forget();
    }
    if (mayPlanAgain && revert.written() == 0) {
      return OptionalInt.empty();
    }
    printResult(revert);
    return OptionalInt.of(revert.conflicts() == 0 ? ExitCode.DONE : ExitCode.NOT_MET);
  }

  private void stop(Revert revert, String end) {
    long written = revert.stop();
    if (written > 0) {
      printer.printUndo(revert.firstIndex() - 1);
    }
    printer.hint(keyCount(written) + " " + verb.done + " before " + end);
  }

  private void listConflict(String key) {
    Json json = new Json().with("operation", "conflict").withKey("key", key);
    printer.printChange("conflict", key, json, null);
  }

  private void printResult(Revert revert) {
    summary.with("atomic", revert.isAtomic()).with("dry_run", false);
    summary.with(verb.done, revert.written()).with("conflicts", revert.conflicts());
    String text = "nothing was " + verb.done;
    if (revert.written() > 0) {
      summary.with("index", revert.lastIndex());
      summary.with("undo", printer.revertCommand(revert.firstIndex() - 1));
      String at = revert.isAtomic() ? " at index " : ", the last at index ";
      text = keyCount(revert.written()) + " " + verb.done + at + revert.lastIndex();
    }
    results.print(text, summary);
    if (revert.conflicts() > 0) {
      printer.hint(
          (revert.guardsRange() ? "the prefix" : keyCount(revert.conflicts()))
              + (" changed during the " + verb.command + " and kept that change; ")
              + ("repeating the " + verb.command + " would overwrite it"));
    }
    if (revert.written() > 0 && !results.isJson()) {
      printer.printUndo(revert.firstIndex() - 1);
    }
  }

  static String keyCount(long count) {
    return count + (count == 1 ? " key" : " keys");
  }
}
