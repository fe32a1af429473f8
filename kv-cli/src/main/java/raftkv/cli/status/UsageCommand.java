package raftkv.cli.status;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.activity.MemberPoll;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.options.PrefixArgument;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Table;
import raftkv.client.ClusterCalls;
import raftkv.client.Keys;
import raftkv.client.KvException;
import raftkv.client.ReadMode;
import raftkv.proto.kv.v1.FolderUsage;
import raftkv.proto.kv.v1.PrefixUsageRequest;
import raftkv.proto.kv.v1.PrefixUsageResponse;
import raftkv.units.ByteSizes;

/** Prints the space that the folders under a prefix take. */
@Command(
    name = "usage",
    description = "Show keys, bytes and history by prefix, largest first.",
    footer = {
      "",
      "LIVE is the size of the current keys and values, and HISTORY that of the overwritten and"
          + " deleted VERSIONS that are retained. Each key counts in one row. With authentication,"
          + " this needs root. Default --timeout: 60s.",
    })
public final class UsageCommand implements Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
  private static final int MAX_DEPTH = 64;
  private static final int MAX_LIMIT = 1_000;

  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "Levels of folders below PREFIX, separated by '/'. Default: 1.")
  private int depth = 1;

  @Option(names = "--limit", paramLabel = "N", description = "Rows, at most 1000. Default: 100.")
  private int limit = 100;

  @Mixin private PrefixArgument selection = new PrefixArgument();

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    if (depth < 1 || depth > MAX_DEPTH || limit < 1 || limit > MAX_LIMIT) {
      throw new UsageError(
          "--depth must be from 1 to " + MAX_DEPTH + ", and --limit from 1 to " + MAX_LIMIT);
    }
    RootCommand shared = Objects.requireNonNull(root);
    PrefixUsageRequest request =
        PrefixUsageRequest.newBuilder()
            .setPrefix(ByteString.copyFrom(Keys.toBytes(selection.get(shared))))
            .setDepth(depth)
            .setLimit(limit)
            .build();
    PrefixUsageResponse usage = fetch(shared.cluster(), request, shared.timeoutOr(DEFAULT_TIMEOUT));
    Json json =
        new Json()
            .with("folders", usage.getFoldersList().stream().map(UsageCommand::json).toList())
            .with("omitted_folders", usage.getOmittedFolders())
            .with("total", json(usage.getTotal()));
    if (usage.getFoldersCount() == 0) {
      KeyHints.refusePattern(shared, selection.get(shared), ReadMode.LINEARIZABLE);
    }
    shared.printer().printVerbatim(text(usage), json);
    return ExitCode.DONE;
  }

  /** Returns the usage from the first endpoint that can serve it. */
  private static PrefixUsageResponse fetch(
      ClusterCalls cluster, PrefixUsageRequest request, Duration timeout) {
    RemainingTime time = new RemainingTime(timeout);
    // A node that hangs must not use up the time, so those that respond are asked first.
    ClusterView view = ClusterView.ask(cluster, time.atMost(STATUS_TIMEOUT));
    List<Integer> endpoints =
        IntStream.range(0, view.endpoints().size())
            .boxed()
            .sorted(Comparator.comparing(i -> view.statuses().get(i) == null))
            .toList();
    KvException first = null;
    for (int endpoint : endpoints) {
      try {
        return Futures.on(cluster.prefixUsage(endpoint, request, time.atMost(timeout)));
      } catch (KvException failure) {
        MemberPoll.throwIfDenial(failure);
        first = first == null ? failure : first;
      }
    }
    throw Objects.requireNonNull(first);
  }

  private static String text(PrefixUsageResponse usage) {
    Table table = new Table("KEYS", "LIVE", "VERSIONS", "HISTORY", "PREFIX");
    for (FolderUsage folder : usage.getFoldersList()) {
      String prefix = prefixOf(folder);
      addRow(table, folder, prefix.isEmpty() ? "(no folder)" : Escapes.ofKey(prefix));
    }
    long omitted = usage.getOmittedFolders();
    addRow(
        table,
        usage.getTotal(),
        omitted == 0 ? "(total)" : "(total, including " + omitted + " not shown)");
    return table.toString();
  }

  private static void addRow(Table table, FolderUsage folder, String name) {
    table.row(
        Long.toString(folder.getKeys()),
        ByteSizes.format(folder.getLiveBytes()),
        Long.toString(folder.getHistoryVersions()),
        ByteSizes.format(folder.getHistoryBytes()),
        name);
  }

  private static Json json(FolderUsage folder) {
    return new Json()
        .withKey("prefix", prefixOf(folder))
        .with("keys", folder.getKeys())
        .with("live_bytes", folder.getLiveBytes())
        .with("history_versions", folder.getHistoryVersions())
        .with("history_bytes", folder.getHistoryBytes());
  }

  private static String prefixOf(FolderUsage folder) {
    return Keys.of(folder.getPrefix().toByteArray());
  }
}
