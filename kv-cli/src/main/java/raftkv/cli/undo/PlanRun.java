package raftkv.cli.undo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.OptionalInt;
import raftkv.cli.common.AtExit;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.FileError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.cluster.Pages;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Excerpt;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Progress;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.cli.undo.RevertPlan.Action;
import raftkv.cli.undo.RevertPlan.Change;
import raftkv.client.CountResult;
import raftkv.client.KeyRange;
import raftkv.client.KvException;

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
  private long planIndex;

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

  /** Looks for conflicts that no condition can see, after all changes were written. */
  public interface Check {
    void of(Revert revert) throws IOException;
  }

  /** Takes an empty plan, and the JSON object to which the result is added. */
  public PlanRun(
      RootCommand shared,
      Verb verb,
      UndoPrinter printer,
      RevertPlan plan,
      PlanFlags flags,
      Json summary) {
    this.shared = shared;
    this.verb = verb;
    this.keys = printer.keys();
    this.plan = plan;
    this.flags = flags;
    this.summary = summary;
    this.results = shared.printer();
    this.printer = printer;
  }

  /** Reports a failure of a plan's file, and returns the exit code. */
  public static int reportTemporaryFile(RootCommand shared, Verb verb, Exception e) {
    Path directory = shared.terminal().temporaryDirectory();
    shared.note(
        verb.command + ": cannot keep the changes in " + directory + ": " + FileError.describe(e));
    shared.note("set TMPDIR to a directory with room for the values");
    return ExitCode.UNAVAILABLE;
  }

  /** Fills the plan, from the state that was counted and a target with that many entries. */
  public void compare(CountResult now, RevertPlan.State target, long entries) throws IOException {
    planIndex = now.by().appliedIndex();
    RevertPlan.State current = RevertPlan.stateAt(shared.client(), keys, planIndex);
    long total = now.count() + entries;
    try (Progress bar = progress("entries compared", total)) {
      plan.compare(current, target, done -> bar.show(Math.min(done, total), System.nanoTime()));
      bar.end(total, System.nanoTime());
    }
    plan.readLimits(shared.client());
    for (Action action : Action.values()) {
      summary.with(action.name().toLowerCase(Locale.ROOT), plan.count(action));
    }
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
    String blocked = plan.blockedKey();
    if (blocked != null) {
      printer.hint(
          ("'" + Excerpt.of(blocked) + "' has a lease or TTL, but should have none: ")
              + "--replace-leased overwrites such keys, except those of locks");
    } else if (plan.count(Action.SKIP) > 0) {
      printer.hint("skipping " + keyCount(plan.count(Action.SKIP)) + " with a lease or TTL");
    }
    if (plan.writes() > 0) {
      printer.hint(
          (plan.count(Action.CREATE) + " to create, " + plan.count(Action.UPDATE))
              + (" to update, " + plan.count(Action.DELETE) + " to delete" + shared.onCluster())
              + (plan.isAtomic()
                  ? ", in one transaction"
                  : (", not atomically: if the " + verb.command + " is interrupted, ")
                      + ("repeat it with the same " + target)));
    }
  }

  /** Reports that the plan is not written, and returns the given exit code. */
  public int end(String text, int code) {
    summary.with("atomic", plan.isAtomic()).with("dry_run", flags.isDryRun());
    printer.printResult(text, summary.with(verb.done, 0).with("conflicts", 0));
    return code;
  }

  /** Ends a dry run or an empty plan. */
  public int endUnwritten() {
    boolean isEmpty = plan.writes() == 0 && !plan.skipsPermanentKey();
    return end(
        isEmpty ? "nothing to " + verb.command : "dry run: nothing was changed", ExitCode.DONE);
  }

  /** Asks the user, and returns whether the answer is yes. */
  public boolean confirm() throws IOException {
    boolean isYes =
        shared.terminal().confirm(verb.command + " " + keyCount(plan.writes()) + "? [y/N] ");
    if (!isYes) {
      results.note("nothing was changed");
    }
    return isYes;
  }

  /** Writes a revert, unless the user declines. Returns the exit code. */
  int confirmAndRevert() throws IOException {
    boolean asks = !flags.isConfirmed() && shared.terminal().needsConfirmation();
    if (asks && !confirm()) {
      return ExitCode.NOT_MET;
    }
    Check check = asks ? revert -> revert.findChangesSince(keys, planIndex) : revert -> {};
    return write(check, false).orElseThrow();
  }

  /**
   * Writes the plan, and reports the result.
   *
   * @return the exit code; nothing, if there was a conflict and {@code mayPlanAgain}
   */
  public OptionalInt write(Check check, boolean mayPlanAgain) {
    Revert revert = new Revert(shared.client(), plan, this::listConflict);
    AtExit interrupt = new AtExit(() -> stop(revert, "the interrupt"));
    try (Progress bar = progress("keys " + verb.done, plan.writes())) {
      revert.run(done -> bar.show(done, System.nanoTime()));
      if (revert.isStopped()) {
        return OptionalInt.of(ExitCode.NOT_MET);
      }
      bar.end(plan.writes(), System.nanoTime());
      if (revert.isComplete()) {
        check.of(revert);
      }
    } catch (KvException failure) {
      stop(revert, revert.isComplete() ? "the check for others' changes failed:" : "this failed:");
      int code =
          new FailureReporter(shared).report(verb.command, failure, "repeat the " + verb.command);
      return OptionalInt.of(revert.isUncertain() || revert.isComplete() ? ExitCode.UNKNOWN : code);
    } catch (IOException | UncheckedIOException failure) {
      stop(revert, "this failed:");
      reportTemporaryFile(shared, verb, failure);
      return OptionalInt.of(revert.isComplete() ? ExitCode.UNKNOWN : ExitCode.UNAVAILABLE);
    } finally {
      interrupt.forget();
    }
    return report(revert, mayPlanAgain && revert.conflicts() > 0);
  }

  private void stop(Revert revert, String end) {
    long written = revert.stop();
    if (written > 0 || revert.isUncertain()) {
      printer.wroteAfter(revert.indexBefore(planIndex));
    }
    printer.printUndo();
    if (!revert.isUncertain()) {
      printer.hint(keyCount(written) + " " + verb.done + " before " + end);
    }
  }

  private void listConflict(String key) {
    Json json = new Json().with("operation", "conflict").withKey("key", key);
    printer.printChange("conflict", key, json, null);
  }

  private OptionalInt report(Revert revert, boolean plansAgain) {
    summary.with("atomic", revert.isAtomic()).with("dry_run", false);
    summary.with(verb.done, revert.written()).with("conflicts", revert.conflicts());
    if (revert.written() > 0) {
      printer.wroteAfter(revert.indexBefore(planIndex));
      String at = revert.isAtomic() ? " at index " : ", the last at index ";
      printer.printResult(
          keyCount(revert.written()) + " " + verb.done + at + revert.lastIndex(),
          summary.with("index", revert.lastIndex()));
    } else if (!plansAgain) {
      printer.printResult("nothing was " + verb.done, summary);
    }
    if (plansAgain) {
      printer.hint("another client has written meanwhile: planning again");
      return OptionalInt.empty();
    }
    if (revert.conflicts() > 0) {
      printer.hint(
          (printer.hasWritten() ? "keys were written, but " : "")
              + (verb == Verb.SYNC ? "the prefix" : keyCount(revert.conflicts()))
              + (" changed during the " + verb.command + adviceAfterConflict(revert)));
    }
    return OptionalInt.of(revert.conflicts() == 0 ? ExitCode.DONE : ExitCode.NOT_MET);
  }

  /** Any write under the prefix fails its guard, even one that a sync would leave alone. */
  private String adviceAfterConflict(Revert revert) {
    return plan.rangeGuard() != null && revert.isAtomic() && !revert.isComplete()
        ? "; if others write there all the time, add --keep, which deletes no keys"
        : " and kept that change; repeating the " + verb.command + " would overwrite it";
  }

  static String keyCount(long count) {
    return count + (count == 1 ? " key" : " keys");
  }
}
