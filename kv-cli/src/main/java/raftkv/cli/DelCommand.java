package raftkv.cli;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.AtExit;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.advice.ForgottenResult;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.cluster.BulkRequests;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.cli.undo.UndoPrinter;
import raftkv.client.CountResult;
import raftkv.client.DeleteResult;
import raftkv.client.DeletedKeys;
import raftkv.client.KeyRange;
import raftkv.client.KvException;
import raftkv.client.ReadMode;
import raftkv.client.WriteOptions;
import raftkv.client.session.Outcome;

/** Removes keys. */
@Command(
    name = "del",
    description = "Delete keys, or all keys with a prefix.",
    footer = {
      "",
      "Several keys are deleted one by one, not atomically. Each is reported, and the"
          + " exit code is the highest: 1 if a key was not found.",
      "",
      "A --prefix is deleted atomically up to the 'keys per delete' in 'kv-cli"
          + " limits', and in several steps beyond that. The command that undoes it is printed"
          + " on stderr.",
    })
final class DelCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private WriteFlags flags = new WriteFlags();

  @Option(
      names = "--if-index",
      paramLabel = "INDEX",
      description = "Delete a single key only if it has this mod_index, as when releasing a lock.")
  private @Nullable Long ifIndex;

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Delete all keys with this prefix; '' with --yes for every key.")
  private @Nullable String prefix;

  @Option(names = "--yes", description = "Do not ask for confirmation before deleting a prefix.")
  private boolean yes;

  @Parameters(arity = "0..*", paramLabel = "KEY", description = "The keys to delete, in order.")
  private List<String> keys = List.of();

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() throws IOException {
    RootCommand shared = Objects.requireNonNull(root);
    keys = keys.stream().map(shared::key).toList();
    WriteOptions options = flags.options();
    String begin = prefix;
    if (begin != null) {
      if (!keys.isEmpty() || ifIndex != null) {
        throw new UsageError("--prefix cannot be combined with keys or --if-index");
      }
      return deletePrefix(shared, shared.key(begin), options);
    }
    if (keys.isEmpty()) {
      throw new UsageError("del requires a key or --prefix PREFIX");
    }
    if (keys.size() > 1 && (ifIndex != null || flags.hasId())) {
      throw new UsageError("--if-index, --client-id and --seq require a single key");
    }
    ResultPrinter printer = shared.printer();
    OptionalLong condition = ifIndex == null ? OptionalLong.empty() : OptionalLong.of(ifIndex);
    BulkRequests deletes = new BulkRequests(BulkRequests.LARGE_RESPONSES);
    for (String key : keys) {
      deletes.send(() -> {
        CompletableFuture<DeleteResult> delete =
            shared.client().async().deleteOmittingEntry(key, condition, options);
        return () -> end(shared, printer, key, delete);
      });
    }
    return deletes.end(printer);
  }

  private int deletePrefix(RootCommand shared, String begin, WriteOptions options)
      throws IOException {
    ResultPrinter printer = shared.printer();
    KeyRange range = KeyRange.prefix(begin);
    if (!yes && begin.isEmpty()) {
      // In a script, this is usually a variable that is not set.
      shared.terminal().requirePerson("del --prefix ''", "--yes to delete every key");
    }
    boolean asks = !yes && shared.terminal().needsConfirmation();
    // After an unknown outcome, the undo needs an index from before the request. The delete does
    // not depend on this read: the user may have the right to write only.
    CountResult before =
        Futures.orNull(shared.client().async().count(range, ReadMode.LINEARIZABLE));
    if (asks
        && (before == null || before.count() > 0)
        && !shared.terminal().confirm(question(shared, begin, before))) {
      printer.note("nothing was deleted");
      return ExitCode.NOT_MET;
    }
    PrefixDeletion deletion = new PrefixDeletion(shared, begin, options);
    UndoPrinter undo = new UndoPrinter(shared, range);
    AtExit interrupt = new AtExit(() -> printUncertain(undo, deletion, before));
    try {
      deletion.run(!flags.hasId());
    } catch (KvException failure) {
      if (failure.outcome() != Outcome.NOT_APPLIED) {
        printUncertain(undo, deletion, before);
      } else if (deletion.count() > 0) {
        undo.wroteAfter(deletion.indexBefore());
        undo.printUndo();
        undo.hint(deletion.count() + " keys were deleted before this failed:");
      }
      throw failure;
    } finally {
      interrupt.forget();
    }
    return printDeleted(printer, undo, begin, deletion);
  }

  /** Prints the undo, but no count, because a request may have deleted more. */
  private void printUncertain(
      UndoPrinter undo, PrefixDeletion deletion, @Nullable CountResult before) {
    if (deletion.count() > 0) {
      undo.wroteAfter(deletion.indexBefore());
    } else if (before != null && !flags.hasId()) {
      // With an id, an earlier command may have deleted the keys before they were counted.
      undo.wroteAfter(before.by().appliedIndex());
    }
    undo.printUndo();
  }

  private int printDeleted(
      ResultPrinter printer, UndoPrinter undo, String begin, PrefixDeletion deletion) {
    DeletedKeys last = deletion.last();
    Json json =
        new Json()
            .withKey("prefix", begin)
            .with("deleted", deletion.count())
            .with("steps", deletion.steps())
            .with("index", last.index())
            .with("deduplicated", last.by().deduplicated());
    String duplicate = flags.duplicateMark(last.by());
    if (deletion.count() == 0) {
      printer.printNegative("no key starts with '" + begin + "'" + duplicate, json);
      KeyHints.aboutPrefix(Objects.requireNonNull(root), begin);
      return ExitCode.NOT_MET;
    }
    String sentence = deletion.count() + " keys deleted at index " + last.index() + duplicate;
    undo.wroteAfter(deletion.indexBefore());
    undo.printResult(
        deletion.steps() == 1
            ? sentence
            : deletion.count()
                + " keys deleted in "
                + deletion.steps()
                + " steps, not at once, the last one at index "
                + last.index(),
        json);
    return ExitCode.DONE;
  }

  private static String question(RootCommand shared, String begin, @Nullable CountResult keys) {
    String count = keys == null ? "keys" : keys.count() + " keys";
    String which = begin.isEmpty() ? "all " + count : count + " with prefix '" + begin + "'";
    return "delete " + which + shared.onCluster() + "? [y/N] ";
  }

  private int end(
      RootCommand shared,
      ResultPrinter printer,
      String key,
      CompletableFuture<DeleteResult> delete) {
    try {
      DeleteResult result = Futures.on(delete);
      int code = print(printer, key, result);
      if (!result.succeeded() && !result.found()) {
        KeyHints.aboutKey(shared, key, "del --prefix");
      }
      return code;
    } catch (KvException failure) {
      int code = new FailureReporter(shared).report("del '" + key + "'", failure);
      return ifIndex == null ? code : ForgottenResult.exitCode(failure, code);
    }
  }

  private int print(ResultPrinter printer, String key, DeleteResult result) {
    Json json =
        new Json()
            .withKey("key", key)
            .with("found", result.found())
            .with("succeeded", result.succeeded())
            .with("index", result.index())
            .with("deduplicated", result.by().deduplicated());
    String duplicate = flags.duplicateMark(result.by());
    if (result.succeeded()) {
      printer.print(key + " deleted at index " + result.index() + duplicate, json);
      return ExitCode.DONE;
    }
    String why =
        result.found()
            ? "not deleted, condition not met: " + ResultPrinter.shown(result.entry())
            : "key '" + key + "' not found";
    printer.printNegative(why + duplicate, json);
    return ExitCode.NOT_MET;
  }
}
