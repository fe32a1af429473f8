package raftkv.cli.sync;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ClusterLimits;
import raftkv.cli.common.Json;
import raftkv.cli.common.PrefixArgument;
import raftkv.cli.common.RootCommand;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.undo.PlanFlags;
import raftkv.cli.undo.PlanRun;
import raftkv.cli.undo.PlanRun.Verb;
import raftkv.cli.undo.RevertPlan;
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
      "Keys that the source lacks are deleted. Keys with a lease or TTL are skipped. Nested names"
          + " are joined with /, and values stay as written. If the source is invalid or empty,"
          + " nothing is written (exit code 2).",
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
    flags.checkSource(from.name(), shared.terminal());
    if (!flags.isConfirmed() && !flags.isDryRun()) {
      shared.terminal().requirePerson("sync", "--yes, or --dry-run to see the changes");
    }
    Source source = from.read(shared.terminal().in(), prefix, entryLimits(shared), shared::note);
    try {
      for (int plans = 1; ; plans++) {
        OptionalInt code =
            attempt(shared, prefix, source, flags.isConfirmed() && plans < MAX_PLANS);
        if (code.isPresent()) {
          return code.getAsInt();
        }
        shared.terminal().out().flush();
        shared.note("another client has written first: planning again");
      }
    } catch (UncheckedIOException e) {
      return PlanRun.reportTemporaryFile(shared, Verb.SYNC, e);
    }
  }

  private static LoadEntry.Limits entryLimits(RootCommand shared) {
    AdjustableLimits limits = ClusterLimits.read(shared.client());
    return limits.hasMaxKeyBytes()
        ? new LoadEntry.Limits((int) limits.getMaxKeyBytes(), (int) limits.getMaxValueBytes())
        : LoadEntry.Limits.LARGEST;
  }

  /** Returns the exit code, or nothing if a new plan is needed. */
  private OptionalInt attempt(
      RootCommand shared, String prefix, Source source, boolean mayPlanAgain) throws IOException {
    KeyRange keys = KeyRange.prefix(prefix);
    try (RevertPlan plan = flags.newPlan(shared.terminal())) {
      CountResult now = shared.client().count(keys, ReadMode.LINEARIZABLE);
      if (keep) {
        plan.keepOtherKeys();
      } else {
        plan.guardPrefix(prefix, now.by().appliedIndex());
      }
      PlanRun steps = new PlanRun(shared, Verb.SYNC, keys, plan, flags, new Json());
      steps.compare(now, source.state(), source.size());
      boolean isRefused = !nonAtomic && !plan.isAtomic();
      if (!isRefused || flags.isDryRun()) {
        steps.list();
      }
      if (isRefused) {
        shared.terminal().out().flush();
        throw new UsageError(
            ("the sync does not fit one transaction; " + plan.exceededLimit())
                + ", or add --non-atomic (nothing was changed)");
      }
      if (!nonAtomic) {
        plan.neverSplit();
      }
      steps.describe("source");
      return steps.confirmAndWrite(mayPlanAgain);
    }
  }
}
