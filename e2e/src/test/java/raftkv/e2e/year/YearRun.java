package raftkv.e2e.year;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static raftkv.e2e.year.Deployment.PATIENCE;
import static raftkv.e2e.year.Deployment.eventually;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.ReadMode;
import raftkv.client.WriteOptions;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.proto.kv.v1.HealthProblem;

/**
 * Goal: after a year, every client still works or was warned in time, and nothing has piled up.
 * Method: the clocks of the nodes, the archiver and the Java clients jump ahead, and after each
 * jump every busy client has to work (ADR 105). {@code .ci/release year} runs it.
 *
 * <pre>
 *   days   0 to   2   jumps of 11 hours, with the default lifetime of tokens; a rolling restart
 *   days   2 to 310   jumps of 28 days, with --token-ttl 60d
 *   days 310 to 388   the certificates are renewed after their warnings; a rolling restart
 * </pre>
 */
class YearRun {
  private static final Duration SHORT_JUMP = Duration.ofHours(11);
  private static final Duration LONG_JUMP = Duration.ofDays(28);
  private static final String LONG_TOKENS = "--token-ttl=60d";
  private static final KvValue BALLAST = KvValue.of(new byte[640 << 10]);
  private static final String CLIENT_WARNING = "raftkv://raftkv/operator/alice ends in";

  private final long startNanos = System.nanoTime();
  private Deployment site;
  private KvClient root;
  private Applications applications;
  private ArchiverProcess archiver;
  private Haproxy haproxy;
  private Patroni patroni;

  /** Stands for the libraries that never log in again. */
  private String onlyToken;

  @AfterEach
  void stop() throws IOException {
    if (root != null) {
      root.close();
    }
    if (site != null) {
      site.close();
    }
  }

  @Test
  void aYearPasses(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException {
    start(directory);
    passTheFirstDays();
    restartAll();
    long quietIndex = writeBallast();
    passTheMonths();
    renewCertificates();
    jump(LONG_JUMP, 1);
    awaitDropped(quietIndex);
    restartAll();

    archiver.awaitPruned(Duration.ofDays(14));
    patroni.assertUndisturbed();
    eventually("no problem is left").untilAsserted(() -> assertThat(problems()).isEmpty());
    archiver.assertRestorable();
    say("every client works");
  }

  private void start(Path directory) throws IOException {
    site = new Deployment(directory);
    site.start();
    root = site.cluster.connect(PATIENCE);
    haproxy = new Haproxy(site);
    haproxy.awaitAllUp();
    onlyToken = logIn();
    patroni = new Patroni(site);
    archiver = new ArchiverProcess(site);
    applications = new Applications(site, root);
    useAll();
    applications.wakeQuietWatchers();
    say("all programs run, in " + directory);
  }

  private void passTheFirstDays() throws IOException {
    String unusedToken = logIn();
    jump(SHORT_JUMP, 2);
    eventually("an unused token expires")
        .untilAsserted(() -> assertThat(putWith(unusedToken)).contains("invalid auth token"));
    jump(SHORT_JUMP, 4);
    say("only the unused token has expired");
  }

  private void passTheMonths() throws IOException {
    jump(LONG_JUMP, 1);
    Footprint baseline = footprint();
    say("the baseline is " + baseline);
    jump(LONG_JUMP, 10);
    eventually("the baseline")
        .ignoreExceptionsInstanceOf(UncheckedIOException.class)
        .untilAsserted(() -> footprint().assertBackAt(baseline));
    say("back at the baseline: " + footprint());
  }

  private void awaitDropped(long index) {
    eventually("old history is dropped")
        .untilAsserted(() ->
            assertThatExceptionOfType(KvException.class)
                .isThrownBy(() -> root.get("ballast", ReadMode.LINEARIZABLE.at(index)))
                .returns(KvException.COMPACTED, KvException::reason));
  }

  private void renewCertificates() throws IOException {
    List<NodeProcess> nodes = site.cluster.nodes();
    assertThat(problems()).doesNotContain("certificate_expiring");
    jump(LONG_JUMP, 1);
    nodes.forEach(node -> node.awaitLog("the certificate of this node ends in 26 days"));
    eventually("a warning").until(() -> problems().contains("certificate_expiring"));
    jump(Duration.ofDays(21), 1);
    nodes.forEach(node -> node.awaitLog("the certificate of this node ends in 5 days"));
    assertThat(site.run(site.cli().with("status", "--timeout=30s").command()))
        .contains("certificate expires in 5 days");

    // From the machine's time on, because the clocks of etcdctl, Node, Patroni and HAProxy are
    // real.
    for (String holder : List.of("node1", "node2", "node3", Deployment.OPERATOR)) {
      site.certificates.renew(holder, 2 * 365);
    }
    // The nodes look at their files every ten seconds.
    jump(Duration.ofDays(1), 1);
    nodes.forEach(node -> node.awaitLog("uses a new certificate"));
    eventually("a warning that the archiver's connection still has the old certificate")
        .until(() -> isLogged(CLIENT_WARNING + " 4 days"));
    useAll();
    say("the certificates were renewed after their warnings");
  }

  private boolean isLogged(String text) {
    return site.cluster.nodes().stream()
        .flatMap(node -> node.log().stream())
        .anyMatch(line -> line.contains(text));
  }

  private void jump(Duration time, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      archiver.dateNewFiles();
      site.clocks.advance(time);
      useAll();
      archiver.awaitCurrentBase();
    }
  }

  /** Each quiet watcher loses its node, and has to resume with its old token and revision. */
  private void restartAll() throws IOException {
    for (NodeProcess node : site.cluster.nodes()) {
      site.restart(node, LONG_TOKENS);
    }
    haproxy.awaitAllUp();
    useAll();
    applications.wakeQuietWatchers();
    say("all nodes were restarted, and the quiet watchers have resumed");
  }

  private void useAll() throws IOException {
    long renewals = patroni.renewals();
    long index = writeBallast();
    applications.tick();
    eventually("a put with the first token, on " + site.clocks)
        .untilAsserted(() -> assertThat(putWith(onlyToken)).contains("\"revision\""));
    archiver.awaitIndex(index);
    patroni.awaitRenewalAfter(renewals);
  }

  /** Without it, the history would never exceed the size that is always kept. */
  private long writeBallast() {
    return root.put("ballast", BALLAST, WriteOptions.DEFAULT).by().appliedIndex();
  }

  private String logIn() {
    String login =
        "{\"name\":\"%s\",\"password\":\"%s\"}".formatted(Deployment.USER, Deployment.PASSWORD);
    Pattern token = Pattern.compile("\"token\":\"([^\"]+)\"");
    String response =
        eventually("a login")
            .until(
                () -> site.curl(haproxy.url() + "/v3/auth/authenticate", "-d", login),
                token.asPredicate());
    return token.matcher(response).results().findFirst().orElseThrow().group(1);
  }

  private String putWith(String token) {
    String key = Base64.getEncoder().encodeToString("year/curl".getBytes(UTF_8));
    String put = "{\"key\":\"" + key + "\"}";
    return site.curl(haproxy.url() + "/v3/kv/put", "-H", "Authorization: " + token, "-d", put);
  }

  private List<String> problems() {
    return root.cluster().health(0, PATIENCE).join().getProblemsList().stream()
        .map(HealthProblem::getKind)
        .toList();
  }

  private Footprint footprint() throws IOException {
    Footprint footprint = new Footprint();
    for (NodeProcess node : site.cluster.nodes()) {
      footprint.addNode(node);
    }
    footprint.addProcess("archiver", archiver.pid());
    footprint.addProcess("Java clients", applications.java.pid());
    return footprint;
  }

  private void say(String text) {
    long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
    System.out.println(seconds + " s, " + site.clocks + ": " + text);
  }
}
