package raftkv.cli.undo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.AtExit;
import raftkv.cli.common.CommandText;
import raftkv.cli.common.Escapes;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.FailureReporter;
import raftkv.cli.common.FileError;
import raftkv.cli.common.Json;
import raftkv.cli.common.KeyHints;
import raftkv.cli.common.Pages;
import raftkv.cli.common.Progress;
import raftkv.cli.common.ResultPrinter;
import raftkv.cli.common.RootCommand;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.Terminal;
import raftkv.cli.common.UsageError;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.load.LoadFile;
import raftkv.cli.undo.RevertPlan.Action;
import raftkv.cli.undo.RevertPlan.Change;
import raftkv.client.CountResult;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.ReadMode;
import raftkv.client.session.Outcome;
import raftkv.units.PointInTime;

/** Returns keys to an earlier state. */
@Command(
    name = "revert",
    description = "Return a key or prefix to an earlier state, with new writes.",
    footer = {
      "",
      "Keys created since are deleted. Keys with a lease or TTL are skipped. A key that"
          + " changes during the revert is not overwritten (exit code 1). Up to 128 keys"
          + " and 2 MiB are reverted atomically.",
      "",
      KeyOrPrefix.WHEN,
    })
public final class RevertCommand implements Subcommand {
  /** Unless more is requested, so that the summary does not drown. */
  private static final int MAX_LISTED = 100;

  /** The largest key and value that a cluster can allow. */
  private static final LoadEntry.Limits FILE_LIMITS = new LoadEntry.Limits(64 << 10, 7 << 18);

  @ParentCommand private @Nullable RootCommand root;
  @Mixin private KeyOrPrefix selection = new KeyOrPrefix();

  @Option(names = "--to", paramLabel = "WHEN", description = "The state to return to.")
  private @Nullable String to;

  @Option(
      names = "--from",
      paramLabel = "FILE",
      description = "Take the state from 'kv-server extract' or 'kv-cli export'; - for stdin.")
  private @Nullable String from;

  @Option(names = "--diff", description = "Show how each value will change.")
  private boolean diff;

  @Option(names = "--dry-run", description = "List all changes, and write nothing.")
  private boolean dryRun;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Option(
      names = "--replace-leased",
      description = "Also revert keys that have a lease or TTL now, if they had none then.")
  private boolean replaceLeased;

  @Option(
      names = "--force",
      description =
          "With --from: go on despite warnings, and delete keys outside the file's prefix.")
  private boolean force;

  @Override
  public boolean changesCluster() {
    return !dryRun;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    RootCommand shared = Objects.requireNonNull(root);
    KeyRange keys = selection.range(shared);
    if ((to == null) == (from == null)) {
      throw new UsageError("revert requires either --to WHEN or --from FILE");
    }
    if (force && from == null) {
      throw new UsageError("--force requires --from");
    }
    Terminal terminal = shared.terminal();
    boolean isWatched = terminal.isErrTerminal() || terminal.isOutTerminal();
    if ("-".equals(from) && !yes && !dryRun && isWatched) {
      throw new UsageError("--from - leaves no stdin for the confirmation: add --yes or --dry-run");
    }
    Path temporary = shared.terminal().temporaryDirectory();
    try (RevertPlan plan = new RevertPlan(temporary, diff)) {
      if (replaceLeased) {
        plan.replaceLeasedKeys();
      }
      return new Run(shared, keys, plan).run();
    } catch (UncheckedIOException e) {
      shared.note("revert: cannot keep the changes in " + temporary + ": " + FileError.describe(e));
      shared.note("set TMPDIR to a directory with room for the values");
      return ExitCode.UNAVAILABLE;
    }
  }

  /** One revert: finds the target, lists the changes, asks, and writes. */
  private final class Run {
    private final RootCommand shared;
    private final KeyRange keys;
    private final RevertPlan plan;
    private final ResultPrinter results;
    private final UndoPrinter printer;
    private final Json summary = new Json();
    private long listed;

    /** Whether a file that may have been misread would overwrite or delete keys. */
    private boolean isUnsafe;

    Run(RootCommand shared, KeyRange keys, RevertPlan plan) {
      this.shared = shared;
      this.keys = keys;
      this.plan = plan;
      this.results = new ResultPrinter(shared);
      this.printer = new UndoPrinter(shared, keys);
    }

    int run() throws IOException, InterruptedException {
      if (to == null) {
        planFromFile(Objects.requireNonNull(from));
      } else if (!planFromHistory(to)) {
        return ExitCode.REFUSED;
      }
      plan.forEach(this::list);
      describePlan();
      if (isUnsafe) {
        throw new UsageError(
            "the file has warnings, and would overwrite or delete keys: correct it, or add --force"
                + " (nothing was changed)");
      }
      if (dryRun || plan.writes() == 0) {
        String text = plan.writes() == 0 ? "nothing to revert" : "dry run: nothing was changed";
        summary.with("atomic", plan.isAtomic()).with("dry_run", dryRun);
        results.print(text, summary.with("reverted", 0).with("conflicts", 0));
        return ExitCode.DONE;
      }
      if (!yes
          && shared.terminal().needsConfirmation()
          && !shared.terminal().confirm("revert " + keyCount(plan.writes()) + "? [y/N] ")) {
        results.note("nothing was changed");
        return ExitCode.NOT_MET;
      }
      return apply();
    }

    private void planFromFile(String name) throws IOException {
      try (LoadFile file =
              LoadFile.open(name, shared.terminal().in(), LoadEntry.Style.ESCAPED, FILE_LIMITS);
          LoadFile.Lines lines = file.lines()) {
        LoadFile.Facts facts = file.check();
        facts.warnings().forEach(results::note);
        ExportedState target = new ExportedState(lines, file.name(), keys);
        CountResult now = shared.client().count(keys, ReadMode.LINEARIZABLE);
        compare(now, target, facts.entries());
        plan.forEach(
            change -> {
              if (change.action() == Action.DELETE && !force) {
                target.checkDeletion(change.key());
              }
            });
        boolean destroys = plan.count(Action.UPDATE) + plan.count(Action.DELETE) > 0;
        isUnsafe = destroys && !force && !facts.warnings().isEmpty();
        if (mayMeanPrefix()) {
          try (LoadFile.Lines again = file.lines()) {
            refuseIfChanged(
                new ExportedState(again, file.name(), keysBelow()), now.by().appliedIndex());
          }
        }
      }
    }

    private boolean mayMeanPrefix() {
      return keys instanceof KeyRange.Key && plan.writes() + plan.count(Action.SKIP) == 0;
    }

    private KeyRange keysBelow() {
      String key = CommandText.keyOrPrefix(keys);
      return KeyRange.prefix(key.endsWith("/") ? key : key + "/");
    }

    /** "Nothing to revert" would tell a user who has forgotten --prefix that all is well. */
    private void refuseIfChanged(RevertPlan.State target, long index) throws IOException {
      try (RevertPlan below = new RevertPlan(shared.terminal().temporaryDirectory(), false)) {
        below.compare(RevertPlan.stateAt(shared.client(), keysBelow(), index), target, done -> {});
        if (below.writes() > 0) {
          throw new UsageError(
              ("this key has not changed, but " + keyCount(below.writes()) + " below it did: ")
                  + ("use --prefix " + Escapes.ofKey(CommandText.keyOrPrefix(keysBelow()))));
        }
      } catch (KvException failure) {
        // A user may have rights on the one key only.
        if (!failure.reason().equals(KvException.PERMISSION_DENIED)) {
          throw failure;
        }
      }
    }

    /** Returns false after reporting why the state is not available. */
    private boolean planFromHistory(String when) throws IOException, InterruptedException {
      PointInTime point = PointInTime.parse(when, UsageError::new);
      KvClient client = shared.client();
      CountResult now = client.count(keys, ReadMode.LINEARIZABLE);
      try {
        Long index =
            point instanceof PointInTime.Index given
                ? Long.valueOf(given.index())
                : resolve((PointInTime.Time) point, when, now);
        if (index == null) {
          return false;
        }
        if (index < 1 || index > now.by().appliedIndex()) {
          throw new UsageError(
              "--to " + index + " is not an index from 1 to " + now.by().appliedIndex());
        }
        summary.with("to_index", index);
        long entries = client.count(keys, ReadMode.LINEARIZABLE.at(index)).count();
        compare(now, RevertPlan.stateAt(client, keys, index), entries);
        if (mayMeanPrefix()) {
          refuseIfChanged(RevertPlan.stateAt(client, keysBelow(), index), now.by().appliedIndex());
        }
        return true;
      } catch (KvException failure) {
        if (!failure.reason().equals(KvException.COMPACTED)) {
          throw failure;
        }
        String oldest = "the history, which starts at index " + failure.oldestIndex();
        refuse(KvException.COMPACTED, when + " is older than " + oldest, when);
        return false;
      }
    }

    /** Returns the index of a time, or null after reporting that it is unknown. */
    private @Nullable Long resolve(PointInTime.Time time, String when, CountResult now)
        throws InterruptedException {
      Timeline times = HistoryCommand.timeline(shared, now, time);
      Timeline.Bounds bounds = times.around(time);
      Timeline.Mark before = bounds.before();
      Timeline.Mark after = bounds.after();
      String marks = "the mark before it is " + show(before) + "; the next is " + show(after);
      Long index = bounds.select(shared.client(), keys, now.by().appliedIndex());
      if (index != null) {
        printer.hint(when + " selects index " + index + ": " + marks);
        return index;
      }
      times.problems().forEach(printer::hint);
      String advice = "give --to an index from 'kv-cli history', or ask all members (--discover)";
      refuse("TIME_UNKNOWN", "no time mark covers " + when + ": " + marks + "; " + advice, when);
      return null;
    }

    private void refuse(String reason, String message, String when) {
      if (results.isJson()) {
        Json error = new Json().with("reason", reason).with("outcome", Outcome.NOT_APPLIED.name());
        results.print("", new Json().with("error", error.with("message", message)));
      }
      printer.hint("revert: failed: " + reason + ", " + message);
      printer.printArchiveHint(when);
    }

    private void compare(CountResult now, RevertPlan.State target, long entries)
        throws IOException {
      RevertPlan.State current = RevertPlan.stateAt(shared.client(), keys, now.by().appliedIndex());
      long total = now.count() + entries;
      if (now.count() == 0 && keys instanceof KeyRange.Prefix selected) {
        KeyHints.aboutPrefix(shared, selected.prefix());
      }
      try (Progress bar = progress("entries compared", total)) {
        plan.compare(current, target, done -> bar.show(Math.min(done, total), System.nanoTime()));
        bar.end(total, System.nanoTime());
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

    private void list(Change change) {
      boolean isSkipped = change.action() == Action.SKIP;
      if (isSkipped || listsAll() || listed++ < MAX_LISTED) {
        String operation = change.action().name().toLowerCase(Locale.ROOT);
        printer.printChange(
            operation,
            change.key(),
            new Json().with("operation", operation).withKey("key", change.key()),
            diff && !isSkipped ? Diff.of(change.current(), change.target()) : null);
      }
    }

    private boolean listsAll() {
      return dryRun || diff || results.isJson();
    }

    private void describePlan() {
      if (listed > MAX_LISTED) {
        printer.hint("and " + (listed - MAX_LISTED) + " more, which --dry-run lists");
      }
      for (Action action : Action.values()) {
        summary.with(action.name().toLowerCase(Locale.ROOT), plan.count(action));
      }
      if (plan.count(Action.SKIP) > 0) {
        printer.hint("skipping " + keyCount(plan.count(Action.SKIP)) + " with a lease or TTL");
      }
      if (plan.writes() > 0) {
        printer.hint(
            (plan.count(Action.CREATE) + " to create, " + plan.count(Action.UPDATE))
                + (" to update, " + plan.count(Action.DELETE) + " to delete, ")
                + (plan.isAtomic()
                    ? "in one transaction"
                    : "not atomically: if the revert is interrupted, repeat it with the same"
                        + (to == null ? " file" : " index")));
      }
    }

    private int apply() {
      Revert revert = new Revert(shared.client(), plan, this::listConflict);
      AtExit interrupt = new AtExit(() -> stop(revert, "the interrupt"));
      try (Progress bar = progress("keys reverted", plan.writes())) {
        revert.run(done -> bar.show(done, System.nanoTime()));
        if (revert.isStopped()) {
          return ExitCode.NOT_MET;
        }
        bar.end(plan.writes(), System.nanoTime());
      } catch (KvException failure) {
        stop(revert, "this failed:");
        int code = new FailureReporter(shared).report("revert", failure, "repeat the revert");
        // If a transaction was applied but its response is lost, its guards may have failed.
        return failure.outcome() == Outcome.APPLIED ? ExitCode.UNKNOWN : code;
      } finally {
        interrupt.forget();
      }
      printResult(revert);
      return revert.conflicts() == 0 ? ExitCode.DONE : ExitCode.NOT_MET;
    }

    private void stop(Revert revert, String end) {
      long written = revert.stop();
      if (written > 0) {
        printer.printUndo(revert.firstIndex() - 1);
      }
      printer.hint(keyCount(written) + " reverted before " + end);
    }

    private void listConflict(Change change) {
      Json json = new Json().with("operation", "conflict").withKey("key", change.key());
      printer.printChange("conflict", change.key(), json, null);
    }

    private void printResult(Revert revert) {
      summary.with("atomic", revert.isAtomic()).with("dry_run", false);
      summary.with("reverted", revert.written()).with("conflicts", revert.conflicts());
      String text = "nothing was reverted";
      if (revert.written() > 0) {
        summary.with("index", revert.lastIndex());
        summary.with("undo", printer.revertCommand(revert.firstIndex() - 1));
        String at = revert.isAtomic() ? " reverted at index " : " reverted, the last at index ";
        text = keyCount(revert.written()) + at + revert.lastIndex();
      }
      results.print(text, summary);
      if (revert.conflicts() > 0) {
        printer.hint(
            keyCount(revert.conflicts())
                + " changed during the revert and kept that change; repeating the revert would"
                + " overwrite it");
      }
      if (revert.written() > 0 && !results.isJson()) {
        printer.printUndo(revert.firstIndex() - 1);
      }
    }
  }

  private static String keyCount(long count) {
    return count + (count == 1 ? " key" : " keys");
  }

  private static String show(Timeline.@Nullable Mark mark) {
    return mark == null
        ? "missing"
        : "index " + mark.index() + " at " + Instant.ofEpochMilli(mark.millis());
  }
}
