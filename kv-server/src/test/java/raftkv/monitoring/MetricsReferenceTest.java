package raftkv.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import raftkv.api.CallMetrics;
import raftkv.api.etcd.EtcdVersion;
import raftkv.monitoring.health.BackupCopies;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.ClusterHealth;
import raftkv.monitoring.health.HealthState;
import raftkv.monitoring.health.Problem;
import raftkv.node.contract.MemberRole;
import raftkv.ports.DurationHistogram;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.raft.NodeId;
import raftkv.state.WriteCounts;
import raftkv.state.model.OnlineLimits;

/** Generates the tables of docs/metrics.md from a scrape of a node that has every metric. */
@Tag("long")
@EnabledOnOs(value = OS.LINUX, disabledReason = "other systems lack some metrics of the process")
class MetricsReferenceTest {
  private static final BackupStatus BACKUPS =
      new BackupStatus(
          1,
          BackupStatus.NONE.maxAge(),
          new BackupStatus.Archive(1, 1, 1),
          new BackupCopies(List.of(new BackupCopies.Copy(1, 1, 1, 1))));

  private static final Path PAGE = Path.of("../docs/metrics.md");
  private static final String MARK = "<!-- MetricsReferenceTest generates the rest of this page.";
  private static final String REGENERATE =
      "mvn -B -Plong -pl kv-server -am test -Dtest=MetricsReferenceTest -Dgolden.update=true"
          + " -Dsurefire.failIfNoSpecifiedTests=false";

  private record Family(String name, String type, Set<String> labels, String help) {
    String row() {
      String names = labels.stream().map("`%s`"::formatted).collect(Collectors.joining(", "));
      String meaning = help.replaceAll("\\b[a-z]+_[a-z_]+\\b", "`$0`");
      return "| `%s` | %s | %s | %s |\n".formatted(name, type, names, meaning);
    }
  }

  private final SortedMap<String, Family> families = parse(scrape());

  @Test
  void pageIsUpToDate() throws IOException {
    String page = Files.readString(PAGE);
    String expected =
        page.substring(0, page.indexOf(MARK))
            + (MARK + " To update it, run:\n" + REGENERATE + " -->\n")
            + table("raft-kv", "raftkv")
            + table("Client calls", "grpc")
            + table("etcd-compatible metrics", "etcd")
            + table("Process and JVM", "process|jvm");
    if (Boolean.getBoolean("golden.update")) {
      Files.writeString(PAGE, expected);
    }

    assertThat(families.keySet()).allMatch(name -> expected.contains("| `" + name + "` |"));
    assertThat(Files.readString(PAGE))
        .as("docs/metrics.md is out of date. Regenerate it with: " + REGENERATE)
        .isEqualTo(expected);
  }

  /** Some metrics appear only in certain states, which {@link #scrape} has to set up. */
  @Test
  void scrapeHasEveryMetricOfTheSources() throws IOException {
    List<String> declared = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java/raftkv/monitoring"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        matches("\\.(?:gauge|counter|histogram)\\(\\s*\"(\\w+)\"", Files.readString(file))
            .forEach(found -> declared.add(found.group(1)));
      }
    }

    assertThat(families.keySet()).containsExactlyInAnyOrderElementsOf(declared);
  }

  private String table(String title, String prefixes) {
    return ("\n## " + title + "\n\n| Name | Type | Labels | Meaning |\n|---|---|---|---|\n")
        + families.values().stream()
            .filter(family -> family.name().matches("(" + prefixes + ")_.*"))
            .map(Family::row)
            .collect(Collectors.joining());
  }

  private static SortedMap<String, Family> parse(String scrape) {
    SortedMap<String, Family> families = new TreeMap<>();
    for (MatchResult family : matches("# HELP (\\w+) (.*)\n# TYPE \\w+ (\\w+)\n([^#]*)", scrape)) {
      assertThat(family.group(4))
          .as("samples of %s, to show its labels", family.group(1))
          .isNotEmpty();
      Set<String> labels = new LinkedHashSet<>();
      matches("(\\w+)=\"", family.group(4)).forEach(label -> labels.add(label.group(1)));
      labels.remove("le");
      families.put(
          family.group(1), new Family(family.group(1), family.group(3), labels, family.group(2)));
    }
    return families;
  }

  /** Scrapes a leader with TLS, a peer, a call, a problem, a backup and an archiver. */
  private static String scrape() {
    NodeId peer = new NodeId(2);
    CallMetrics calls = new CallMetrics(() -> 0);
    calls.countPipelined(KvServiceGrpc.getPutMethod(), Status.OK, 0);
    calls.peers.peer(peer);
    ClusterHealth health =
        new ClusterHealth(
            HealthState.DEGRADED,
            "",
            List.of(new Problem(Problem.Kind.MEMBER_DOWN, peer, "")),
            0,
            1L,
            List.of(),
            BACKUPS,
            1);
    StatusFixture node = new StatusFixture().with(MemberRole.VOTER, 1, 2);
    WriteCounts.Totals writes = new WriteCounts.Totals(0, 0, 0);
    long certificateEndMillis = 1;
    NodeFacts facts =
        new NodeFacts(
            node.status(),
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            writes,
            OnlineLimits.DEFAULTS,
            0,
            0,
            0,
            certificateEndMillis,
            0,
            0);
    return metrics(calls, health).text(facts);
  }

  private static Metrics metrics(CallMetrics calls, ClusterHealth health) {
    DurationHistogram forces = new DurationHistogram();
    EtcdVersion version = new EtcdVersion(EtcdVersion.DEFAULT);
    NodeId self = new NodeId(1);
    return new Metrics(self, version, calls, forces, () -> 0, () -> health, forces, () -> false);
  }

  private static List<MatchResult> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().toList();
  }
}
