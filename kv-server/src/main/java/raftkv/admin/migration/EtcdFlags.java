package raftkv.admin.migration;

import java.util.List;
import java.util.Optional;

/** What replaces each of etcd's server flags. docs/migrate.md has the same table. */
public final class EtcdFlags {
  /**
   * Flags that share their advice.
   *
   * @param flags separated by spaces; a final {@code *} matches any ending
   */
  record Row(String flags, String advice) {
    boolean matches(String flag) {
      return List.of(flags.split(" ")).stream()
          .anyMatch(each ->
              each.endsWith("*")
                  ? flag.startsWith(each.substring(0, each.length() - 1))
                  : flag.equals(each));
    }
  }

  /** The first match wins. */
  static final List<Row> TABLE =
      List.of(
          new Row("--name", "use --id, a number from 1 to 255"),
          new Row("--config-file", "use --config, a file of name = value lines"),
          new Row(
              "--listen-client-urls --listen-client-http-urls --listen-peer-urls",
              "use --listen, with --client-port for clients and --port for peers"),
          new Row("--advertise-client-urls --initial-advertise-peer-urls", "use --advertise"),
          new Row("--initial-cluster", "use --peers 1=host:port,2=host:port,..."),
          new Row(
              "--initial-cluster-state",
              "use --peers for a new cluster, and --join for an existing one"),
          new Row("--initial-cluster-token", "not needed; every new cluster gets its own id"),
          new Row("--discovery*", "there is no discovery; use --peers or --join"),
          new Row(
              "--force-new-cluster",
              "use kv-server restore with the data directory of a surviving member"),
          new Row("--heartbeat-interval", "use --heartbeat-ms"),
          new Row(
              "--election-timeout", "use --election-timeout-min-ms and --election-timeout-max-ms"),
          new Row(
              "--cert-file --peer-cert-file --client-cert-file --peer-client-cert-file",
              "use --tls-cert, with one certificate for clients and peers"),
          new Row(
              "--key-file --peer-key-file --client-key-file --peer-client-key-file",
              "use --tls-key"),
          new Row("--trusted-ca-file --peer-trusted-ca-file", "use --tls-ca"),
          new Row("--client-cert-auth", "use --tls-client-auth, which is on by default"),
          new Row(
              "--peer-client-cert-auth --peer-cert-allowed-*",
              "use --cluster-secret-file; under TLS, peers also need a certificate"),
          new Row("--client-cert-allowed-*", "use --tls-allowed-names, which matches the CN"),
          new Row(
              "--auto-tls --peer-auto-tls --self-signed-cert-validity",
              "create certificates with kv-server cert init"),
          new Row(
              "--client-crl-file --peer-crl-file",
              "revocation lists are not supported; replace the CA instead"),
          new Row(
              "--cipher-suites --tls-min-version --tls-max-version",
              "not configurable; nodes accept TLS 1.2 and 1.3"),
          new Row("--auth-token-ttl", "use --token-ttl"),
          new Row(
              "--auth-token --bcrypt-cost",
              "not configurable; tokens are signed, and the cost is 10"),
          new Row(
              "--quota-backend-bytes",
              "use kv-cli limits --data-quota, or --disk-quota; there is no quota by default"),
          new Row("--max-txn-ops", "use kv-cli limits --txn-ops"),
          new Row("--max-request-bytes", "use kv-cli limits --value-size"),
          new Row(
              "--auto-compaction-*",
              "use kv-cli limits --history-age; history is compacted automatically"),
          new Row("--snapshot-count", "use --snapshot-log-bytes"),
          new Row(
              "--max-wals --max-snapshots",
              "use --retained-log-bytes; old files are deleted automatically"),
          new Row("--wal-dir", "the log is always in --data-dir"),
          new Row("--backend-*", "not needed; there is no bbolt database"),
          new Row("--unsafe-no-fsync", "not supported; writes are always fsynced"),
          new Row("--listen-metrics-urls --metrics", "use --http-port and --http-listen"),
          new Row("--host-whitelist", "use --http-host"),
          new Row("--cors", "cross-origin requests are not supported"),
          new Row(
              "--logger --log-outputs --log-format --enable-log-rotation"
                  + " --log-rotation-config-json",
              "use --log-to"),
          new Row("--enable-pprof", "use kv-cli diagnose, or the JDK's tools"),
          new Row("--pre-vote --strict-reconfig-check --enable-grpc-gateway", "always on"),
          new Row(
              "--max-concurrent-streams --grpc-keepalive-* --socket-reuse-*"
                  + " --raft-read-timeout --raft-write-timeout --initial-election-tick-advance",
              "not configurable; remove it"),
          new Row(
              "--enable-v2 --v2-deprecation --proxy*",
              "the v2 API and its proxy are not supported"),
          // etcd 3.6 has dropped the prefix "experimental-" from the flags that are named here.
          new Row(
              "--experimental-* --feature-gates --bootstrap-defrag-threshold-megabytes"
                  + " --compact-hash-check-time --compaction-batch-limit --compaction-sleep-interval"
                  + " --corrupt-check-time --distributed-tracing-* --downgrade-check-time"
                  + " --enable-distributed-tracing --max-learners --memory-mlock"
                  + " --peer-skip-client-san-verification --snapshot-catchup-entries"
                  + " --warning-apply-duration --warning-unary-request-duration"
                  + " --watch-progress-notify-interval",
              "there is no equivalent; remove it"));

  private EtcdFlags() {}

  /** Returns the error message for the first of these unknown arguments that is a flag of etcd. */
  public static Optional<String> explain(List<String> unknown) {
    for (String argument : unknown) {
      // etcd accepts one dash as well as two.
      String flag = argument.replaceFirst("^--?", "--").replaceFirst("(?s)=.*", "");
      Optional<String> advice = advice(flag);
      if (advice.isPresent()) {
        return Optional.of(flag + " is a flag of etcd: " + advice.get());
      }
    }
    return Optional.empty();
  }

  /** Returns what replaces a flag, which begins with two dashes. */
  static Optional<String> advice(String flag) {
    return TABLE.stream().filter(row -> row.matches(flag)).findFirst().map(Row::advice);
  }
}
