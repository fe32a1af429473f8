package raftkv.cli;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.DurationText;
import raftkv.cli.common.options.RootCommand;
import raftkv.client.ClusterCalls;
import raftkv.proto.kv.v1.AdjustableLimits;
import raftkv.proto.kv.v1.GetLimitsResponse;
import raftkv.units.ByteSizes;

/** Shows and changes the cluster's limits. */
@Command(
    name = "limits",
    description = "Show the cluster's limits and their usage, or change limits.",
    footer = {
      "",
      "  kv-cli limits",
      "  kv-cli limits --history-age 30m --history-size 2500m",
      "",
      "Changes apply to all nodes, without a restart. Lowering a limit keeps all stored keys."
          + " The limits on the index and on leases depend on the smallest KV_HEAP.",
      "",
      "Exit codes: 0 success; 3 the cluster is unavailable; 5 a value is out of range.",
    })
final class LimitsCommand implements Subcommand {

  @ParentCommand private @Nullable RootCommand root;

  /** Parses a size. */
  static final class Size implements CommandLine.ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return ByteSizes.parse(text, CommandLine.TypeConversionException::new);
    }
  }

  @Option(
      names = "--history-age",
      paramLabel = "TIME",
      converter = DurationText.class,
      description = "How long past revisions stay readable.")
  private @Nullable Duration historyAge;

  @Option(
      names = "--history-size",
      paramLabel = "SIZE",
      converter = Size.class,
      description = "Maximum size of the history; 0 for no limit.")
  private @Nullable Long historyBytes;

  @Option(
      names = "--data-quota",
      paramLabel = "SIZE",
      converter = Size.class,
      description = "Size of the live data above which writes are rejected; 0 for no limit.")
  private @Nullable Long dataBytes;

  @Option(
      names = "--key-size",
      paramLabel = "SIZE",
      converter = Size.class,
      description = "Maximum size of a key.")
  private @Nullable Long keyBytes;

  @Option(
      names = "--value-size",
      paramLabel = "SIZE",
      converter = Size.class,
      description = "Maximum size of a value.")
  private @Nullable Long valueBytes;

  @Option(names = "--lease-keys", paramLabel = "N", description = "Maximum keys per lease.")
  private @Nullable Long leaseKeys;

  @Option(
      names = "--delete-keys",
      paramLabel = "N",
      description = "Maximum keys that one write deletes, compares or reads.")
  private @Nullable Long deleteKeys;

  @Override
  public boolean changesCluster() {
    return !change().equals(AdjustableLimits.getDefaultInstance());
  }

  @Option(
      names = "--txn-ops",
      paramLabel = "N",
      description = "Maximum conditions, or operations in a branch, of a transaction.")
  private @Nullable Long txnOperations;

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    ClusterCalls cluster = shared.client().cluster();
    if (changesCluster()) {
      Futures.on(cluster.setLimits(change()));
    }
    GetLimitsResponse response = Futures.on(cluster.limits());
    LimitsReport report = new LimitsReport(response.getLimits(), response.getUsage());
    shared.printer().printVerbatim(report.text(), report.json());
    return ExitCode.DONE;
  }

  private AdjustableLimits change() {
    AdjustableLimits.Builder change = AdjustableLimits.newBuilder();
    Optional.ofNullable(historyAge).map(Duration::toMillis).ifPresent(change::setHistoryAgeMs);
    Optional.ofNullable(historyBytes).ifPresent(change::setMaxHistoryBytes);
    Optional.ofNullable(dataBytes).ifPresent(change::setDataQuotaBytes);
    Optional.ofNullable(keyBytes).ifPresent(change::setMaxKeyBytes);
    Optional.ofNullable(valueBytes).ifPresent(change::setMaxValueBytes);
    Optional.ofNullable(leaseKeys).ifPresent(change::setMaxLeaseKeys);
    Optional.ofNullable(deleteKeys).ifPresent(change::setMaxDeleteKeys);
    Optional.ofNullable(txnOperations).ifPresent(change::setMaxTxnOperations);
    return change.build();
  }
}
