package raftkv.cli;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Table;
import raftkv.proto.kv.v1.AdjustableLimits;
import raftkv.proto.kv.v1.Usage;
import raftkv.units.ByteSizes;

/** The output of {@code kv-cli limits}. */
record LimitsReport(AdjustableLimits limits, Usage usage) {
  String text() {
    Table table =
        new Table("WHAT", "USED", "LIMIT", "SET BY")
            .row(
                "index in memory",
                ByteSizes.format(usage.getIndexBytes()),
                bound(usage.getMaxIndexBytes()),
                "smallest KV_HEAP");
    if (usage.getMaxLeases() > 0) {
      table.row(
          "leases",
          Long.toString(usage.getLeases()),
          Long.toString(usage.getMaxLeases()),
          "smallest KV_HEAP");
    }
    if (!limits.hasHistoryAgeMs()) {
      return table + "\nthe other limits are fixed until you run 'kv-cli upgrade finish'";
    }
    addAdjustable(table);
    heaps().forEach((node, heap) -> table.row("heap of node " + node, "-", bound(heap), "KV_HEAP"));
    return table.toString();
  }

  private void addAdjustable(Table table) {
    table
        .row(
            "data",
            ByteSizes.format(usage.getDataBytes()),
            bound(limits.getDataQuotaBytes()),
            "--data-quota")
        .row(
            "history",
            ByteSizes.format(usage.getHistoryBytes()),
            bound(limits.getMaxHistoryBytes()),
            "--history-size")
        .row(
            "history age",
            time(usage.getHistoryAgeMs()),
            time(limits.getHistoryAgeMs()),
            "--history-age")
        .row("key", "-", bound(limits.getMaxKeyBytes()), "--key-size")
        .row("value", "-", bound(limits.getMaxValueBytes()), "--value-size")
        .row("keys per lease", "-", Long.toString(limits.getMaxLeaseKeys()), "--lease-keys")
        .row("keys per delete", "-", Long.toString(limits.getMaxDeleteKeys()), "--delete-keys");
    if (limits.hasMaxTxnOperations()) {
      table.row(
          "operations per txn", "-", Long.toString(limits.getMaxTxnOperations()), "--txn-ops");
    }
  }

  Json json() {
    Json set = new Json();
    limits.getAllFields().forEach((field, value) -> set.with(field.getName(), (Long) value));
    Json heaps = new Json();
    heaps().forEach((node, heap) -> heaps.with(node.toString(), heap));
    Json used =
        new Json()
            .with("data_bytes", usage.getDataBytes())
            .with("index_bytes", usage.getIndexBytes())
            .with("max_index_bytes", usage.getMaxIndexBytes())
            .with("history_bytes", usage.getHistoryBytes())
            .with("history_heap_bytes", usage.getHistoryHeapBytes())
            .with("history_age_ms", usage.getHistoryAgeMs())
            .with("oldest_index", usage.getOldestIndex())
            .with("member_heap_bytes", heaps);
    if (usage.getMaxLeases() > 0) {
      used.with("leases", usage.getLeases()).with("max_leases", usage.getMaxLeases());
    }
    return new Json().with("limits", set).with("usage", used);
  }

  private Map<Integer, Long> heaps() {
    return new TreeMap<>(usage.getMemberHeapBytesMap());
  }

  private static String bound(long bytes) {
    return bytes == 0 ? "none" : ByteSizes.format(bytes);
  }

  /** Such as 1h30m. */
  private static String time(long millis) {
    return Duration.ofSeconds(millis / 1_000).toString().replace("PT", "").toLowerCase(Locale.ROOT);
  }
}
