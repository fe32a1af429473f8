package raftkv.cli;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.cluster.BulkRequests;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.ReadFlags;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.GetResult;
import raftkv.client.KvEntry;
import raftkv.client.KvException;

/** Prints values. */
@Command(name = "get", description = "Print the values of keys.", sortOptions = false)
final class GetCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private ReadFlags flags = new ReadFlags();

  @Parameters(arity = "1..*", paramLabel = "KEY", description = "The keys to read, in order.")
  private List<String> keys = List.of();

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    keys = keys.stream().map(shared::key).toList();
    if (keys.size() == 1) {
      // The most common call loads no class that it does not need.
      return print(shared, keys.get(0), shared.client().async().get(keys.get(0), flags.mode()));
    }
    BulkRequests gets = new BulkRequests(BulkRequests.LARGE_RESPONSES);
    for (String key : keys) {
      gets.send(() -> {
        CompletableFuture<GetResult> get = shared.client().async().get(key, flags.mode());
        return () -> print(shared, key, get);
      });
    }
    return gets.end(shared.printer());
  }

  private static int print(RootCommand shared, String key, CompletableFuture<GetResult> get) {
    ResultPrinter printer = shared.printer();
    try {
      GetResult result = Futures.on(get);
      KvEntry entry = result.entry();
      if (entry != null) {
        printer.value(entry, result.by());
        return ExitCode.DONE;
      }
      Json json = new Json().withKey("key", key).with("found", false);
      printer.printNegative("key '" + key + "' not found", json.with("node", result.by().nodeId()));
      KeyHints.aboutKey(shared, key, "list");
      return ExitCode.NOT_MET;
    } catch (KvException failure) {
      return new FailureReporter(shared).report("get '" + key + "'", failure);
    }
  }
}
