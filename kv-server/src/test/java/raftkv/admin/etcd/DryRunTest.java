package raftkv.admin.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.etcd.SnapshotFiles.saved;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.errors.ExitCode;
import raftkv.tls.ExternalCa;
import raftkv.tls.ExternalCa.Usage;
import raftkv.tls.TlsFiles;

/** What the check before a move makes of etcd's settings and data. */
final class DryRunTest extends DryRunFixture {
  private static final String MEMBER_B =
      "--name b --listen-client-urls http://0.0.0.0:2379 --listen-peer-urls http://10.0.0.2:2380";

  @Test
  void snapshotOfARealEtcdIsSizedAndNothingIsWritten() throws IOException {
    Path data = directory.resolve("my data");
    Run run =
        run(
            saved("auth"),
            "--data-dir=" + data,
            "--",
            "--listen-client-urls=http://127.0.0.1:60259");

    assertThat(run.code()).as(run.err()).isEqualTo(ExitCode.CLEAN);
    assertThat(run.options())
        .containsExactly(
            "id = 1",
            "port = 60259",
            "listen = 127.0.0.1",
            "advertise = 127.0.0.1:60259",
            "data-dir = '" + data + "'");
    int keys = SnapshotFiles.read(saved("auth")).entries().size();
    assertThat(run.section("Size")).contains("Data: " + keys + " keys", "KV_HEAP=512m");
    assertThat(run.section("Changed"))
        .contains("after ten minutes", "no quota", "150 to 300 ms", "12 hours", "progress");
    assertThat(data).doesNotExist();
  }

  @Test
  void membersComeFromTheSnapshotAndKeepBothNetworks() throws IOException {
    Run run = withFlags(three(), MEMBER_B + " --initial-cluster b=http://10.0.0.2:2380");

    assertThat(run.code()).isEqualTo(ExitCode.CLEAN);
    assertThat(run.options())
        .containsExactly(
            "id = 2",
            "port = 2380",
            "client-port = 2379",
            "listen = 0.0.0.0",
            "advertise = kv2:2380",
            "peers = 1=10.0.0.1:2380,2=10.0.0.2:2380,3=10.0.0.3:2380",
            "join = 10.0.0.1:2380,10.0.0.2:2380,10.0.0.3:2380",
            "data-dir = /var/lib/raftkv",
            "cluster-secret-file = /etc/raftkv/cluster.secret");
  }

  @Test
  void memberBehindAPortMappingKeepsOnePort() throws IOException {
    Run run = withFlags(three(), MEMBER_B + " --listen-client-urls http://0.0.0.0:4001");

    assertThat(run.options())
        .contains("port = 4001", "advertise = kv2:2379")
        .noneMatch(option -> option.startsWith("client-port"));
  }

  @Test
  void learnerJoinsAndAnUnstartedMemberIsLeftOut() throws IOException {
    DatabaseBuilder etcd =
        three()
            .member("{'peerURLs':['http://10.0.0.9:2380']}")
            .member(
                member("0", "http://l:2380", "http://l:2379").replace("}", ",'isLearner':true}"));
    Run run = withFlags(etcd, "--name 0 --listen-client-urls http://0.0.0.0:2379");

    assertThat(run.code()).isEqualTo(ExitCode.CLEAN);
    assertThat(run.options())
        .contains("id = 4", "join = 10.0.0.1:2380,10.0.0.2:2380,10.0.0.3:2380", "replica = yes");
    assertThat(run.section("Changed")).contains("never started");
  }

  /** A restore with etcd 3.4 adds the new members to the snapshot's, under new ids. */
  @Test
  void memberThatWasRestoredInPlaceCountsOnce() throws IOException {
    DatabaseBuilder etcd = three().member(member("b", "http://10.0.0.2:2380", "http://kv2:2379"));

    assertThat(withFlags(etcd, MEMBER_B)).isEqualTo(withFlags(three(), MEMBER_B));
  }

  @ParameterizedTest
  @CsvSource({"b, 10.0.0.9", "z, 10.0.0.2"})
  void formerMemberWithTheSameNameOrAddressIsABlocker(String name, String host) throws IOException {
    DatabaseBuilder etcd =
        three().member(member(name, "http://" + host + ":2380", "http://z:2379"));

    Run run = withFlags(etcd, MEMBER_B);

    assertThat(run.section("Blockers: 1")).contains("etcdctl member list");
  }

  @Test
  void passwordsAreNotPrinted() throws IOException {
    Run run =
        withFlags(single(), "--discovery-password hunter2 --discovery-proxy http://u:hunter2@h");

    assertThat(run.out())
        .contains("--discovery-password", "--discovery-proxy")
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --max-txn-ops 128                         | # The defaults.
          --max-txn-ops 129                         | # kv-cli limits --txn-ops 129
          --max-txn-ops 65536                       | # kv-cli limits --txn-ops 65536
          --quota-backend-bytes 8589934592          | # kv-cli limits --data-quota 8589934592
          --quota-backend-bytes -1                  | # The defaults.
          --max-request-bytes=1835008               | # kv-cli limits --value-size 1835008
          --auto-compaction-retention 0h0m0s        | # The defaults.
          --auto-compaction-retention 8             | # kv-cli limits --history-age 8h
          --auto-compaction-retention 1h30m         | # kv-cli limits --history-age 5400s
          --auto-compaction-mode revision --auto-compaction-retention 8 | # The defaults.
          --election-timeout 5000                   | election-timeout-max-ms = 10000
          -heartbeat-interval 200                   | heartbeat-ms = 200
          --auth-token-ttl 3600                     | token-ttl = 3600s
          --listen-metrics-urls http://0.0.0.0:2381 | http-port = 2381
          --log-level fatal                         | log-level = error
          --enable-v2=false --wal-dir /wal          | # - --wal-dir=/wal: the log is always in --data-dir
          --pre-vote --host-whitelist *             | # - --pre-vote=true: always on
          """)
  void settingIsTranslated(String flags, String line) throws IOException {
    Run run = withFlags(single(), flags);

    assertThat(run.code()).as(run.out() + run.err()).isEqualTo(ExitCode.CLEAN);
    assertThat(run.out().lines()).contains(line);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --max-txn-ops 65537                                    | at most 65536 operations
          --max-request-bytes 1835009                            | at most 1835008 bytes
          --listen-metrics-urls http://a:2381,http://a:2382      | clients of http://a:2382 to port 2381
          --enable-v2                                            | The v2 API is enabled
          --cors https://example.com                             | requests from web pages
          --listen-client-urls http://0.0.0.0:2379,unix://s:0    | no Unix socket
          --listen-client-http-urls http://0.0.0.0:2382          | clients of http://0.0.0.0:2382 to port 2379
          --listen-client-urls https://0.0.0.0:2379 --auto-tls   | do not generate certificates
          """)
  void settingIsABlocker(String flags, String blocker) throws IOException {
    Run run = withFlags(three(), MEMBER_B + " " + flags);

    assertThat(run.code()).isEqualTo(ExitCode.USAGE);
    assertThat(run.section("Blockers: 1")).contains(blocker);
    assertThat(run.err()).contains("blockers: 1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          listen-client-urls  | http://127.0.0.1:2379                      | would listen on 0.0.0.0
          listen-client-urls  | http://127.0.0.1:2379,http://10.0.0.2:2379 | would listen on 0.0.0.0
          listen-client-urls  | http://192.168.0.2:2379                    | would listen on 0.0.0.0
          listen-metrics-urls | http://127.0.0.1:2381,http://10.0.0.2:2381 | on all addresses
          listen-peer-urls    | https://10.0.0.2:2380                      | unencrypted replication
          enable-grpc-gateway | false                                      | JSON API is turned off
          host-whitelist      | kv2                                        | other host names
          new-flag            | 1                                          | does not know --new-flag
          """)
  void riskBlocksUntilItsSettingIsAccepted(String name, String value, String risk)
      throws IOException {
    String flags = " --no-checksum -- " + MEMBER_B + " --" + name + "=" + value;
    Run blocked = run(three().build(), flags.strip().split(" "));
    assertThat(blocked.code()).isEqualTo(ExitCode.USAGE);
    assertThat(blocked.section("Blockers: 1")).contains(risk, "--accept=" + name);

    assertThat(run(three().build(), ("--accept=other" + flags).split(" "))).isEqualTo(blocked);
    Run accepted = run(three().build(), ("--accept=other," + name + flags).split(" "));
    assertThat(accepted.code()).isEqualTo(ExitCode.CLEAN);
    assertThat(accepted.section("Changed")).contains("Accepted: ", risk);
  }

  @Test
  void flagThatIsNoLongerExperimentalIsTreatedAsBefore() throws IOException {
    String names =
        """
        bootstrap-defrag-threshold-megabytes compact-hash-check-time
        compaction-batch-limit compaction-sleep-interval
        corrupt-check-time distributed-tracing-address
        distributed-tracing-instance-id distributed-tracing-sampling-rate
        distributed-tracing-service-name downgrade-check-time
        enable-distributed-tracing max-learners
        memory-mlock peer-skip-client-san-verification
        snapshot-catchup-entries warning-apply-duration
        warning-unary-request-duration watch-progress-notify-interval
        """;
    String flags = "--no-checksum -- " + MEMBER_B + names.replaceAll("(\\S+)\\s+", " --PREFIX$1=1");

    Run before = run(three().build(), flags.replace("PREFIX", "experimental-").split(" "));
    Run now = run(three().build(), flags.replace("PREFIX", "").split(" "));

    assertThat(now.code()).isEqualTo(before.code()).isEqualTo(ExitCode.CLEAN);
    assertThat(now.section("Settings that are not carried over"))
        .contains("--corrupt-check-time=1: there is no equivalent")
        .doesNotContain("unknown");
  }

  @Test
  void oneAddressForClientsAndPeersIsNoRisk() throws IOException {
    Run run = withFlags(three(), MEMBER_B + " --listen-client-urls http://10.0.0.2:2379");

    assertThat(run.code()).as(run.out()).isEqualTo(ExitCode.CLEAN);
    assertThat(run.options()).contains("listen = 10.0.0.2");
  }

  @ParameterizedTest
  @CsvSource({"http, https, lists this member with https", "https, http, unencrypted replication"})
  void tlsThatOnlyTheSnapshotShowsIsABlocker(String peers, String clients, String blocker)
      throws IOException {
    DatabaseBuilder etcd =
        new DatabaseBuilder()
            .member(member("a", peers + "://10.0.0.1:2380", clients + "://kv1:2379"))
            .member(member("b", peers + "://10.0.0.2:2380", clients + "://kv2:2379"));

    assertThat(withFlags(etcd, MEMBER_B).section("Blockers: 1")).contains(blocker);
  }

  @ParameterizedTest
  @CsvSource({"false, without a certificate", "true, of the peers' CA"})
  void tlsWithoutACaForClientsIsABlocker(boolean clientCertAuth, String blocker)
      throws IOException {
    String flags =
        "--trusted-ca-file= --client-cert-auth=%s --peer-trusted-ca-file=%s"
            .formatted(clientCertAuth, directory.resolve("ca.crt"));

    assertThat(withTls(Usage.BOTH, flags, "dns:kv2", "ip:10.0.0.2").section("Blockers: 1"))
        .contains(blocker);
  }

  @Test
  void certificatesAreCheckedAsAtANodesStart() throws IOException {
    Run fit = withTls(Usage.BOTH, "--client-cert-auth", "dns:kv2", "ip:10.0.0.2");
    assertThat(fit.code()).as(fit.out()).isEqualTo(ExitCode.CLEAN);
    assertThat(fit.options())
        .map(line -> line.replace("'", ""))
        .contains("tls-ca = " + directory.resolve("ca.crt"), "tls-client-auth = yes");

    assertThat(withTls(Usage.SERVER, "", "dns:kv2", "ip:10.0.0.2").section("Blockers: 1"))
        .contains("serverAuth and clientAuth");
    assertThat(withTls(Usage.BOTH, "", "dns:kv2").section("Blockers: 1")).contains("host 10.0.0.2");
    assertThat(withTls(Usage.BOTH, "--key-file=missing").section("Blockers: 1"))
        .contains("were not checked");
    String weaker = "--client-crl-file=crl --listen-client-http-urls=http://127.0.0.1:2379";
    assertThat(withTls(Usage.BOTH, weaker, "dns:kv2", "ip:10.0.0.2").section("Blockers: 2"))
        .contains("revocation lists", "accepts no plaintext");
  }

  @ParameterizedTest
  @CsvSource({
    "--tls-min-version=TLS1.3, also accept TLS 1.2",
    "--client-cert-allowed-cn=app, use --tls-allowed-names",
    "--client-cert-allowed-hostname=app, use --tls-allowed-names",
    "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, --cipher-suites is not carried over",
    "--listen-client-urls=https://127.0.0.1:2379, would listen on 0.0.0.0",
    "--listen-metrics-urls=https://0.0.0.0:2381, metrics without a client certificate"
  })
  void weakerTlsIsABlocker(String flag, String blocker) throws IOException {
    Run run = withTls(Usage.BOTH, flag, "dns:kv2", "ip:10.0.0.2");

    assertThat(run.section("Blockers: 1")).contains(blocker);
  }

  private Run withTls(Usage usage, String flags, String... hosts) throws IOException {
    TlsFiles files = ExternalCa.root("ca").issue("CN=b", usage, hosts).write(directory);
    return withFlags(
        three(),
        "%s --listen-client-urls https://0.0.0.0:2379 --cert-file %s --key-file %s --trusted-ca-file %s %s"
            .formatted(MEMBER_B, files.certificate(), files.key(), files.authorities(), flags));
  }

  @Test
  void blockersOfUsersKeysAndFlagsAreAllListed() throws IOException {
    DatabaseBuilder etcd =
        single()
            .user("eve", "not bcrypt")
            .put("k".repeat(65_537), 1, 0)
            .put("large", (1_536 << 10) + 1, 0)
            .put("orphan", 1, 7);
    Run run = withFlags(etcd, "--max-txn-ops 100000 --auth-token jwt,sign-method=RS256");

    assertThat(run.section("Blockers: 5"))
        .contains("user eve", "keys longer than", "(1): large", "--max-txn-ops is 100000", "JWT");
    assertThat(run.section("Changed")).contains("no longer exists (1): orphan");
  }

  @Test
  void heapAndDiskFollowTheData() throws IOException {
    DatabaseBuilder etcd = single();
    for (int i = 0; i < 1_000; i++) {
      etcd.put("%04d".formatted(i), i % 2 == 0 ? 100 : 1_000, 0);
    }

    // 500 keys of 112 + 4 + 100 bytes, and 500 of 144 + 4.
    assertThat(withFlags(etcd, "--name default").section("Size"))
        .contains("1000 keys, 541.0 KiB; the key index takes 177.7 KiB", "1000 changes");
  }

  @Test
  void badInputIsAnErrorWithoutAPlan() throws IOException {
    assertError(withFlags(three(), "--name d"), "'d', but the snapshot's members are [a, b, c]");
    assertError(withFlags(single(), "--max-txn-ops many"), "'many', but must be a whole number");
    assertError(withFlags(single(), "--listen-client-urls kv1:2379"), "must begin with http://");
    assertError(withFlags(single(), "--auto-compaction-retention 1w"), "must be hours");
    assertError(withFlags(single(), "--name=a b"), "'b' is not a flag of etcd");
    assertError(run(saved("empty")), "found no settings of etcd");
    assertError(run(saved("empty"), "--id", "1"), "--dry-run takes no --id");
    assertError(run(saved("empty"), "--cluster", "--dry-run"), "--dry-run takes no --cluster");
    assertError(run(new byte[100], "--", "--name=a"), "needs a snapshot written by etcd");

    assertThat(withFlags(single().member("[1]"), "--name=a").code()).isEqualTo(ExitCode.DAMAGED);
    assertThat(run(single().build(), "--", "--name=a").code()).isEqualTo(ExitCode.DAMAGED);
  }

  private static void assertError(Run run, String text) {
    assertThat(run.code()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains(text);
    assertThat(run.out()).isEmpty();
  }
}
