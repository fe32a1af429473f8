package raftkv.admin.migration;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import raftkv.state.model.Limit;
import raftkv.units.ByteSizes;
import raftkv.units.Durations;

/** Translates limits, timeouts, monitoring and features, and names the defaults that differ. */
record Tuning(EtcdConfig etcd, Plan plan) {
  private static final long ETCD_HEARTBEAT_MILLIS = 100;
  private static final long ETCD_ELECTION_MILLIS = 1_000;
  private static final long ETCD_MAX_ELECTION_MILLIS = 50_000;
  private static final String RETENTION = "auto-compaction-retention";

  void translate() {
    translateTransactions();
    translateRequests();
    translateQuota();
    translateCompaction();
    translateTimeouts();
    translateMonitoring();
    checkFeatures();
  }

  private void translateTransactions() {
    long operations = etcd.number("max-txn-ops", 0);
    long most = Limit.TXN_OPERATIONS.max();
    if (operations > most) {
      plan.block(
          "--max-txn-ops is %d, but a transaction may have at most %d operations. Split larger ones."
              .formatted(operations, most));
    }
    if (operations > Limit.TXN_OPERATIONS.initial()) {
      plan.limit("--txn-ops", Math.min(operations, most));
      plan.change(
          "A transaction may have at most 4,032 KiB, and nest 32 levels deep. A node does nothing"
              + " else while it applies one, so above 10,000 operations raise the election"
              + " timeouts.");
    }
  }

  private void translateRequests() {
    long bytes = etcd.number("max-request-bytes", 0);
    long largest = Limit.VALUE_BYTES.max();
    if (bytes > largest) {
      plan.block(
          "--max-request-bytes is %d, but a value may have at most %d bytes. Split larger ones."
              .formatted(bytes, largest));
    }
    if (bytes > 0 && bytes != Limit.VALUE_BYTES.initial()) {
      plan.limit("--value-size", Math.min(bytes, largest));
    }
    plan.change(
        ("A key may have at most %s and a lease %d keys, and one write may delete at most %d keys."
                + " etcd has no such limits; 'kv-cli limits' can raise the last two.")
            .formatted(
                ByteSizes.format(Limit.KEY_BYTES.initial()),
                Limit.LEASE_KEYS.initial(),
                Limit.TOUCHED_KEYS.initial()));
  }

  private void translateQuota() {
    long bytes = etcd.number("quota-backend-bytes", 0);
    if (bytes > 0) {
      plan.limit("--data-quota", bytes);
      plan.change("The quota counts only current keys and values, not the history.");
    } else if (bytes == 0) {
      plan.change("There is no quota instead of etcd's 2 GiB; heap and disk limit the data.");
    }
  }

  private void translateCompaction() {
    String mode = etcd.text("auto-compaction-mode", "periodic");
    if (!List.of("periodic", "revision").contains(mode)) {
      throw etcd.invalid("auto-compaction-mode", "periodic or revision");
    }
    String retention = etcd.text(RETENTION, "0");
    String consequence = " A watch that may have missed a dropped change fails with 'compacted'.";
    if (retention.matches("0[0smh]*")) {
      plan.change(
          "etcd keeps its history until a client compacts it. Nodes may drop it after ten minutes"
              + (" ('kv-cli limits --history-age'), or when space is short." + consequence));
    } else if (mode.equals("revision")) {
      plan.change(
          ("etcd keeps " + etcd.number(RETENTION, 0) + " revisions. Nodes keep history by age, ten")
              + (" minutes unless you set 'kv-cli limits --history-age'." + consequence));
    } else {
      // A bare number means hours.
      Duration age =
          Durations.parse(
              retention.matches("[0-9]+") ? retention + "h" : retention,
              Durations.MAX_DAYS,
              why -> etcd.invalid(RETENTION, "hours, or a duration such as 30m, up to ten years"));
      long seconds = Math.max(1, age.toSeconds());
      plan.limit("--history-age", seconds % 3_600 == 0 ? seconds / 3_600 + "h" : seconds + "s");
      plan.change("Nodes drop history early if heap or disk is short." + consequence);
    }
  }

  /** Tuned timeouts point to a slow network or disk, so they are kept. */
  private void translateTimeouts() {
    long heartbeat = etcd.number("heartbeat-interval", ETCD_HEARTBEAT_MILLIS);
    long election = etcd.number("election-timeout", ETCD_ELECTION_MILLIS);
    if (heartbeat < 1 || election > ETCD_MAX_ELECTION_MILLIS || heartbeat > election / 5) {
      throw EtcdConfig.error(
          "etcd does not start with heartbeat-interval %d and election-timeout %d"
              .formatted(heartbeat, election));
    }
    if (heartbeat == ETCD_HEARTBEAT_MILLIS && election == ETCD_ELECTION_MILLIS) {
      plan.change(
          "The election timeout is 150 to 300 ms instead of 1 to 2 s, and grows on overloaded"
              + " machines. Raise it if your network stalls for longer (election-timeout-min-ms).");
    } else {
      plan.set("heartbeat-ms", heartbeat);
      plan.set("election-timeout-min-ms", election);
      plan.set("election-timeout-max-ms", 2 * election);
    }
  }

  private void translateMonitoring() {
    String name = "listen-metrics-urls";
    List<Url> urls = Url.parse(name, etcd.list(name, ""));
    if (!urls.isEmpty()) {
      Url first = urls.get(0);
      plan.set("http-port", first.address().port());
      plan.set("http-listen", Url.commonHost(urls));
      for (Url url : urls) {
        if (url.address().port() != first.address().port()) {
          plan.block(
              "A node has one monitoring port. Move the clients of %s to port %d."
                  .formatted(url, first.address().port()));
        }
      }
      if (first.isSecure() && plan.has("tls-cert")) {
        plan.set("http-tls", "yes");
      }
      plan.change(
          ("Port %d has /readyz instead of /health, and also serves a status page. It accepts"
                  + " other host names than the node's only if http-host lists them.")
              .formatted(first.address().port()));
    }
    String level = etcd.text("log-level", "info").toLowerCase(Locale.ROOT);
    switch (level) {
      case "info" -> {}
      case "debug", "warn", "error" -> plan.set("log-level", level);
      case "dpanic", "panic", "fatal" -> plan.set("log-level", "error");
      default -> throw etcd.invalid("log-level", "debug, info, warn, error, panic or fatal");
    }
  }

  private void checkFeatures() {
    boolean servesV2 = etcd.isOn("enable-v2");
    boolean emulatesV2 = !etcd.text("experimental-enable-v2v3").isEmpty();
    if (servesV2 || emulatesV2) {
      plan.block(
          "The v2 API is enabled, but nodes serve only v3. Move its clients and data to v3.");
    }
    if (!List.of("", "*").contains(etcd.text("cors"))) {
      plan.block("--cors is set, but nodes refuse requests from web pages. Put a backend between.");
    }
    if (etcd.isOn("unsafe-no-fsync")) {
      plan.change("etcd ran without fsync. Nodes always fsync, so writes will take longer.");
    }
    etcd.skip("experimental-watch-progress-notify-interval", "watch-progress-notify-interval");
    plan.change("Watches get progress notifications every 5 seconds, not every 10 minutes.");
  }
}
