package raftkv.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code kv-cli} on the current members of a cluster.
 *
 * @param certificate the directory with the certificate and its key; null without TLS
 */
public record Operator(Cluster cluster, @Nullable Path certificate) {
  /** Long enough for an election or a node's start on a busy machine. */
  private static final String TIMEOUT = "--timeout=60s";

  private static final Duration LIMIT = Duration.ofSeconds(90);

  /** For a cluster without TLS. */
  public Operator(Cluster cluster) {
    this(cluster, null);
  }

  /** Runs a command, whatever its outcome. */
  public Program attempt(String... words) {
    return attempt(cluster.endpoints(), TIMEOUT, words);
  }

  /** Runs a command on one node, which is expected to turn it away until the short timeout. */
  public Program attemptAt(NodeProcess node, String... words) {
    return attempt(List.of(node.endpoint()), "--timeout=2s", words);
  }

  /** Runs a command that may wait out its timeout for an unresponsive node. */
  public Program attemptBriefly(String... words) {
    return attempt(cluster.endpoints(), "--timeout=10s", words);
  }

  /** Starts a command and returns at once. */
  public CompletableFuture<Program> start(String... words) {
    List<String> endpoints = cluster.endpoints();
    return CompletableFuture.supplyAsync(
        () -> attempt(endpoints, TIMEOUT, words), task -> new Thread(task, "operator").start());
  }

  private Program attempt(List<String> endpoints, String timeout, String... words) {
    List<String> command = new ArrayList<>();
    command.add(Installation.launcher("kv-cli").toString());
    command.addAll(List.of("--endpoints=" + String.join(",", endpoints), timeout));
    if (certificate != null) {
      command.add("--tls-ca=" + certificate.resolve("ca.crt"));
      command.add("--tls-cert=" + certificate.resolve("tls.crt"));
      command.add("--tls-key=" + certificate.resolve("tls.key"));
    }
    command.addAll(List.of(words));
    return Program.run(Installation.home(), Map.of(), LIMIT, command);
  }

  /** Runs a command that must succeed, and returns its output. */
  public String run(String... words) {
    Program program = attempt(words);
    assertThat(program.exitCode()).as("%s: %s", List.of(words), program.err()).isZero();
    return program.out();
  }

  /** Removes a member and waits until the others are healthy. Its process keeps running. */
  public String remove(NodeProcess node) {
    String output = run("member", "remove", Integer.toString(node.id()));
    cluster.exclude(node);
    cluster.awaitVoters();
    return output;
  }
}
