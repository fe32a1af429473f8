package raftkv.cli.undo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.options.CommandText;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.load.LoadFile;
import raftkv.cli.undo.PlanRun.Verb;
import raftkv.cli.undo.RevertPlan.Action;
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
          + " changes during the revert is not overwritten. The exit code is 1 after such a"
          + " conflict, or if all differences were skipped. Changes that fit one"
          + " transaction, by default 128 keys and 2 MiB, are atomic.",
      "",
      KeyOrPrefix.WHEN,
    })
public final class RevertCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private KeyOrPrefix selection = new KeyOrPrefix();

  @Option(names = "--to", paramLabel = "WHEN", description = "The state to return to.")
  private @Nullable String to;

  @Option(
      names = "--from",
      paramLabel = "FILE",
      description = "Take the state from 'kv-server extract' or 'kv-cli export'; - for stdin.")
  private @Nullable String from;

  @Mixin private PlanFlags flags = new PlanFlags();

  @Option(
      names = "--force",
      description =
          "With --from: accept doubtful lines, and delete keys outside the file's prefix.")
  private boolean force;

  @Override
  public boolean changesCluster() {
    return !flags.isDryRun();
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
    if (from != null) {
      flags.checkSource(from, shared.terminal());
    }
    try (RevertPlan plan = flags.newPlan(shared.terminal())) {
      return new Run(shared, keys, plan).run();
    } catch (UncheckedIOException e) {
      return PlanRun.reportTemporaryFile(shared, Verb.REVERT, e);
    }
  }

  /** One revert: finds the target, and hands the plan on. */
  private final class Run {
    private final RootCommand shared;
    private final KeyRange keys;
    private final RevertPlan plan;
    private final ResultPrinter results;
    private final UndoPrinter printer;
    private final Json summary = new Json();
    private final PlanRun steps;

    /** Where the values of skipped keys are. */
    private String skippedValues = "from an export";

    Run(RootCommand shared, KeyRange keys, RevertPlan plan) {
      this.shared = shared;
      this.keys = keys;
      this.plan = plan;
      this.results = shared.printer();
      this.printer = new UndoPrinter(shared, keys);
      this.steps = new PlanRun(shared, Verb.REVERT, printer, plan, flags, summary);
    }

    int run() throws IOException, InterruptedException {
      if (to == null) {
        planFromFile(Objects.requireNonNull(from));
      } else if (!planFromHistory(to)) {
        return ExitCode.REFUSED;
      }
      steps.list();
      steps.describe(to == null ? "file" : "index");
      boolean isPartial =
          plan.writes() == 0 ? plan.count(Action.SKIP) > 0 : plan.skipsPermanentKey();
      if (isPartial) {
        printer.hint("to get a skipped value back, read it " + skippedValues + ", and put it");
      }
      int code = isPartial && !flags.isDryRun() ? ExitCode.NOT_MET : ExitCode.DONE;
      if (isPartial && plan.writes() == 0) {
        return steps.end("nothing was reverted", code);
      }
      return flags.isDryRun() || plan.writes() == 0
          ? steps.endUnwritten()
          : ExitCode.worse(code, steps.confirmAndRevert());
    }

    private void planFromFile(String name) throws IOException {
      try (LoadFile file =
              LoadFile.open(
                  name, shared.terminal().in(), LoadEntry.Style.ESCAPED, LoadEntry.Limits.LARGEST);
          LoadFile.Lines lines = file.lines()) {
        LoadFile.Facts facts = file.check(force, false);
        ExportedState target = new ExportedState(lines, file.name(), keys);
        CountResult now = shared.client().count(keys, ReadMode.LINEARIZABLE);
        compare(now, target, facts.entries());
        plan.forEach(change -> {
          if (change.action() == Action.DELETE && !force) {
            target.checkDeletion(change.key());
          }
        });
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
              ("this key has not changed, but "
                      + PlanRun.keyCount(below.writes())
                      + " below it did: ")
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
            switch (point) {
              case PointInTime.Index(long given) -> Long.valueOf(given);
              case PointInTime.Time time -> resolve(time, when, now);
            };
        if (index == null) {
          return false;
        }
        if (index < 1 || index > now.by().appliedIndex()) {
          throw new UsageError(
              "--to " + index + " is not an index from 1 to " + now.by().appliedIndex());
        }
        summary.with("to_index", index);
        skippedValues = "with '" + CommandText.kvCli(shared) + " get KEY --at " + index + "'";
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
      steps.compare(now, target, entries);
      if (plan.writes() + plan.count(Action.SKIP) == 0) {
        KeyHints.refusePattern(shared, CommandText.keyOrPrefix(keys), ReadMode.LINEARIZABLE);
      }
    }
  }

  private static String show(Timeline.@Nullable Mark mark) {
    return mark == null
        ? "missing"
        : "index " + mark.index() + " at " + Instant.ofEpochMilli(mark.millis());
  }
}
