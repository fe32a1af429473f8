package raftkv.cli.sync;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.PrefixArgument;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.undo.PlanFlags;
import raftkv.cli.undo.PlanRun;
import raftkv.cli.undo.PlanRun.Verb;
import raftkv.cli.undo.RevertPlan;
import raftkv.cli.undo.UndoPrinter;
import raftkv.client.CountResult;
import raftkv.client.KeyRange;
import raftkv.client.ReadMode;
import raftkv.proto.kv.v1.AdjustableLimits;

/** Makes a prefix equal to a source, with the planner of revert. */
@Command(
    name = "sync",
    description = {
      "Make a prefix equal to a configuration file or folder.",
      "Writes only the differences, in one transaction, and prints the command that undoes them.",
    },
    customSynopsis = "kv-cli sync [options] PREFIX/ --from SOURCE",
    footer = {
      "",
      "Keys that the source lacks are deleted, unless they have a lease or TTL. Nested names are"
          + " joined with /, and values stay as written. Nothing is written if the source is"
          + " invalid or empty (exit code 2), or if one of its keys has a lease (exit code 1).",
    })
public final class SyncCommand implements Subcommand {
  /** Each conflict means that another writer has succeeded, so there is no need to pause. */
  static final int MAX_PLANS = 8;

  @ParentCommand private @Nullable RootCommand root;
  @Mixin private PrefixArgument selection = new PrefixArgument();
  @Mixin private SourceOptions from = new SourceOptions();
  @Mixin private PlanFlags flags = new PlanFlags();

  @Option(names = "--keep", description = "Do not delete the keys that the source lacks.")
  private boolean keep;

  @Option(
      names = "--non-atomic",
      description = "Use several transactions if one is not enough. Readers may see a mixture.")
  private boolean nonAtomic;

  @Option(
      names = "--check",
      description = "Write nothing, and exit with 1 if a sync would write or fail.")
  private boolean check;

  @Override
  public boolean changesCluster() {
    return !flags.isDryRun();
  }

  @Override
  public Integer call() throws IOException {
    RootCommand shared = Objects.requireNonNull(root);
    String prefix = selection.get(shared);
    if (!prefix.endsWith("/")) {
      throw new UsageError(
          "sync requires a prefix that ends in /, such as '"
              + (prefix.isEmpty() ? "app" : prefix)
              + "/'");
    }
    if (check) {
      flags.makeDryRun();
    }
    flags.checkSource(from.name(), shared.terminal());
    if (!flags.isConfirmed() && !flags.isDryRun()) {
      shared.terminal().requirePerson("sync", "--yes, or --dry-run to see the changes");
    }
    Source source = from.read(shared.terminal().in(), prefix, entryLimits(shared));
    source.warnings().forEach(shared::note);
    try {
      return new Run(shared, prefix, source).run();
    } catch (UncheckedIOException e) {
      return PlanRun.reportTemporaryFile(shared, Verb.SYNC, e);
    }
  }

  private static LoadEntry.Limits entryLimits(RootCommand shared) {
    AdjustableLimits limits = Futures.on(shared.client().cluster().limits()).getLimits();
    return limits.hasMaxKeyBytes()
        ? new LoadEntry.Limits((int) limits.getMaxKeyBytes(), (int) limits.getMaxValueBytes())
        : LoadEntry.Limits.LARGEST;
  }

  /** One sync, which may take several plans. ADR 140 explains when. */
  private final class Run {
    private final RootCommand shared;
    private final String prefix;
    private final KeyRange keys;
    private final Source source;
    private final UndoPrinter printer;

    Run(RootCommand shared, String prefix, Source source) {
      this.shared = shared;
      this.prefix = prefix;
      this.keys = KeyRange.prefix(prefix);
      this.source = source;
      this.printer = new UndoPrinter(shared, keys);
    }

    int run() throws IOException {
      OptionalInt code = OptionalInt.empty();
      for (int plans = 1; code.isEmpty(); plans++) {
        try (RevertPlan plan = flags.newPlan(shared.terminal())) {
          code = attempt(plan, plans < MAX_PLANS);
        }
      }
      return code.getAsInt();
    }

    /** Returns the exit code, or nothing if a new plan is needed. */
    private OptionalInt attempt(RevertPlan plan, boolean mayPlanAgain) throws IOException {
      PlanRun steps = fill(plan);
      boolean isTooLarge = !nonAtomic && !check && !plan.isAtomic();
      if (!isTooLarge || flags.isDryRun()) {
        steps.list();
      }
      if (isTooLarge) {
        return OptionalInt.of(refuseSize(plan, steps));
      }
      steps.describe("source");
      if (flags.isDryRun() || plan.writes() == 0 || plan.skipsPermanentKey()) {
        return OptionalInt.of(endUnwritten(plan, steps));
      }
      return flags.isConfirmed()
          ? write(steps, mayPlanAgain)
          : OptionalInt.of(steps.confirm() ? writeIfUnchanged(plan) : ExitCode.NOT_MET);
    }

    private PlanRun fill(RevertPlan plan) throws IOException {
      CountResult now = shared.client().count(keys, ReadMode.LINEARIZABLE);
      if (keep) {
        plan.keepOtherKeys();
      } else {
        plan.guardPrefix(prefix, now.by().appliedIndex());
      }
      if (Files.isDirectory(Path.of(from.name()))) {
        plan.ignoreTypes();
      }
      if (!nonAtomic) {
        plan.neverSplit();
      }
      PlanRun steps = new PlanRun(shared, Verb.SYNC, printer, plan, flags, new Json());
      steps.compare(now, source.state(), source.size());
      return steps;
    }

    private int refuseSize(RevertPlan plan, PlanRun steps) {
      String problem =
          "the sync does not fit one transaction; "
              + plan.exceededLimit()
              + ", or add --non-atomic";
      if (printer.hasWritten()) {
        return steps.end(problem, ExitCode.NOT_MET);
      }
      shared.terminal().out().flush();
      throw new UsageError(problem + " (nothing was changed)");
    }

    private int endUnwritten(RevertPlan plan, PlanRun steps) {
      if (check) {
        return plan.writes() == 0 && !plan.skipsPermanentKey()
            ? steps.end("the prefix equals the source", ExitCode.DONE)
            : steps.end("the prefix differs from the source", ExitCode.NOT_MET);
      }
      return flags.isDryRun() || !plan.skipsPermanentKey()
          ? steps.endUnwritten()
          : steps.end("nothing was synced: a key has a lease on one side only", ExitCode.NOT_MET);
    }

    private int writeIfUnchanged(RevertPlan confirmed) throws IOException {
      try (RevertPlan plan = flags.newPlan(shared.terminal())) {
        PlanRun steps = fill(plan);
        return plan.isSameAs(confirmed)
            ? write(steps, false).orElseThrow()
            : steps.end(
                "nothing was synced: the prefix changed while you were asked", ExitCode.NOT_MET);
      }
    }

    private OptionalInt write(PlanRun steps, boolean mayPlanAgain) {
      return steps.write(revert -> revert.compareResult(keys, source.state()), mayPlanAgain);
    }
  }
}
