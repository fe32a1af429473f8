package raftkv.cli;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.advice.ForgottenResult;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.TextLines;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.KeyRange;
import raftkv.client.KvException;
import raftkv.client.OperationResult;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.TxnResult;

/** Performs a transaction. */
@Command(
    name = "txn",
    description = "Run an atomic transaction with conditions.",
    footer = {
      "",
      "Write one condition or operation per line, for example:",
      "  if a = \"old value\"",
      "  if lock absent",
      "  put a \"new value\"",
      "  put b 1 --ttl 30s",
      "  else",
      "  get a",
      "Conditions: = != < > with a value, exists, absent, and 'if KEY index = N', also with"
          + " version, created, lease. Operations: put, del, get, list and count, like the"
          + " commands.",
      "Exit code 1 if a condition did not hold.",
    })
final class TxnCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private WriteFlags flags = new WriteFlags();

  @Option(names = "--yes", description = "Allow del --prefix '', which deletes every key.")
  private boolean yes;

  @Parameters(arity = "0..1", paramLabel = "FILE", description = "Default: - (stdin).")
  private String file = "-";

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() throws IOException {
    RootCommand shared = Objects.requireNonNull(root);
    byte[] bytes;
    try (InputStream in = Input.of(file, shared.terminal().in())) {
      bytes = Input.all(in, "the transaction");
    }
    TextLines lines = TextLines.ofCommands(new ByteArrayInputStream(bytes), "the transaction");
    Txn txn = TxnScript.parse(lines, shared::key);
    TxnOperation wipe = TxnOperation.delete(KeyRange.all());
    if (!yes && (txn.operations().contains(wipe) || txn.alternatives().contains(wipe))) {
      throw new UsageError("the transaction deletes every key: add --yes if you mean that");
    }
    try {
      return print(shared.printer(), txn, shared.client().txn(txn, flags.options()));
    } catch (KvException failure) {
      int code = new FailureReporter(shared).report("txn", failure);
      return ForgottenResult.exitCode(failure, code);
    }
  }

  private int print(ResultPrinter printer, Txn txn, TxnResult result) {
    List<TxnOperation> performed = result.succeeded() ? txn.operations() : txn.alternatives();
    List<Json> results = new ArrayList<>();
    for (int i = 0; i < result.results().size(); i++) {
      OperationResult one = result.results().get(i);
      results.add(json(one));
      if (!printer.isJson()) {
        print(printer, performed.get(i), one, result.index());
      }
    }
    if (printer.isJson()) {
      Json json =
          new Json()
              .with("succeeded", result.succeeded())
              .with("index", result.index())
              .with("results", results)
              .with("deduplicated", result.by().deduplicated());
      printer.print("", json);
    } else if (!result.succeeded()) {
      printer.note("condition not met" + flags.duplicateMark(result.by()));
    }
    return result.succeeded() ? ExitCode.DONE : ExitCode.NOT_MET;
  }

  /** Prints a result as the command of the same name does. */
  private static void print(
      ResultPrinter printer, TxnOperation operation, OperationResult result, long index) {
    switch (result) {
      case OperationResult.Stored stored when operation instanceof TxnOperation.Put put -> {
        String sentence = put.key() + " stored at index " + index + ", version " + stored.version();
        printer.print(sentence, new Json());
      }
      case OperationResult.Deleted(long count, _) ->
          printer.print(count + " keys deleted at index " + index, new Json());
      case OperationResult.Found found when operation instanceof TxnOperation.Read read -> {
        found.entries().forEach(entry -> printer.listed(entry, true));
        if (read.content() == TxnOperation.Content.COUNT) {
          printer.print(Long.toString(found.count()), new Json());
        } else if (found.count() == 0 && read.keys() instanceof KeyRange.Key one) {
          printer.note("key '" + one.key() + "' not found");
        }
      }
      case OperationResult.Stored _, OperationResult.Found _, OperationResult.Branch _ -> {}
    }
  }

  private static Json json(OperationResult result) {
    Json json = new Json();
    return switch (result) {
      case OperationResult.Stored stored ->
          ResultPrinter.withLease(
              json.with("create_index", stored.createIndex()).with("version", stored.version()),
              stored.leaseId());
      case OperationResult.Deleted(long count, _) -> json.with("deleted", count);
      case OperationResult.Found found ->
          json.with("count", found.count())
              .with("entries", found.entries().stream().map(ResultPrinter::entry).toList());
      case OperationResult.Branch _ -> json;
    };
  }
}
