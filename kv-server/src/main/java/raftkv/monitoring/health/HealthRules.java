package raftkv.monitoring.health;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import raftkv.monitoring.health.Observation.Member;
import raftkv.monitoring.health.Problem.Kind;
import raftkv.node.contract.Condition;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.node.turn.TextFormat;
import raftkv.ports.Transport;
import raftkv.raft.NodeId;
import raftkv.units.Ages;

/** Derives the cluster's health from one observation. The only place that judges health. */
public final class HealthRules {
  /** What a node has, in its status and in its log. */
  public static final String WATCHES_EXCEED_HEAP =
      "more watches and streams than fit beside its data, so writes may stall: raise KV_HEAP, close watches, or delete keys";

  static final long CERTIFICATE_WARNING_DAYS = 30;
  private static final int CLIENT_IDS_WARNING_PERCENT = 50;

  private final Observation observation;
  private final Context context;
  private final @Nullable Member leader;
  private final @Nullable Long commitIndex;
  private final int voters;
  private final int majority;
  private final List<Problem> problems = new ArrayList<>();

  /**
   * What the observation is compared with.
   *
   * @param dueIndex members that have not reached this index are lagging
   */
  public record Context(long dueIndex, long wallMillis, BackupStatus backups) {}

  private HealthRules(Observation observation, Context context) {
    this.observation = observation;
    this.context = context;
    this.leader = observation.leader();
    this.commitIndex = observation.commitIndex();
    this.voters =
        (int) observation.members().stream().filter(m -> m.listed().role().isInQuorum()).count();
    this.majority = voters / 2 + 1;
  }

  public static ClusterHealth evaluate(Observation observation, Context context) {
    if (observation.members().isEmpty()) {
      return ClusterHealth.unknown("this node is not a member: " + observation.condition());
    }
    return new HealthRules(observation, context).evaluate();
  }

  private ClusterHealth evaluate() {
    boolean available = checkQuorum();
    observation.members().forEach(member -> check(member, available));
    checkClusterWide();
    checkClientIds();
    checkBackupAge();
    if (available) {
      checkArchive();
      checkCopy();
    }
    problems.sort(Comparator.comparing(Problem::kind));
    HealthState state = problems.isEmpty() ? HealthState.HEALTHY : problems.get(0).kind().state();
    int working = countVoters(report -> report.isWorking() && !lags(report));
    int spare = available ? Math.max(0, working - majority) : 0;
    return new ClusterHealth(
        state,
        available ? summary(working, spare) : "writes and linearizable reads fail",
        List.copyOf(problems),
        spare,
        commitIndex,
        observation.members().stream().map(member -> describe(member, available)).toList(),
        context.backups(),
        context.wallMillis());
  }

  /** A stalled loop also stops the node's network, so nothing is known about the other members. */
  static ClusterHealth stalled(NodeId self, ClusterHealth before) {
    return new ClusterHealth(
        HealthState.UNKNOWN,
        "this node cannot reach the other members while it is stalled",
        List.of(
            new Problem(Kind.LOOP_STALLED, self, "the event loop of node " + self + " is stalled")),
        null,
        null,
        before.members().stream()
            .map(old ->
                new MemberHealth(old.node(), old.address(), old.role(), false, "", null, null))
            .toList(),
        before.backups(),
        before.wallMillis());
  }

  private String summary(int working, int spare) {
    String tolerance =
        switch (spare) {
          case 0 -> "no further failure";
          case 1 -> "1 more failure";
          default -> spare + " more failures";
        };
    return ofVoters(working) + " available, tolerates " + tolerance;
  }

  private String ofVoters(int count) {
    return count + " of " + voters + (voters == 1 ? " voter" : " voters");
  }

  /** Learners and replicas never count (safety rule 13.22). */
  private int countVoters(Predicate<NodeReport> test) {
    int count = 0;
    for (Member member : observation.members()) {
      NodeReport report = member.report();
      boolean votes =
          member.listed().role().isInQuorum() && report != null && report.replication().counts();
      count += votes && test.test(report) ? 1 : 0;
    }
    return count;
  }

  /** Another node that leads vouches for its quorum, even if the observer cannot reach one. */
  private boolean checkQuorum() {
    int responding = countVoters(report -> true);
    boolean vouched = leader != null && !leader.listed().node().equals(observation.observer());
    if (responding < majority && !vouched) {
      String count = ofVoters(responding) + " available, " + majority + " needed";
      problems.add(new Problem(Kind.NO_QUORUM, null, "no quorum: " + count));
      return false;
    }
    if (observation.reports().stream().noneMatch(NodeReport::takesClients)) {
      problems.add(new Problem(Kind.NO_QUORUM, null, "no member is serving requests"));
      return false;
    }
    return true;
  }

  private void check(Member member, boolean available) {
    MemberStatus listed = member.listed();
    NodeReport report = member.report();
    if (report == null) {
      checkLink(listed);
      return;
    }
    checkCondition(listed, report, available);
    checkWarnings(member, report);
    if (!available) {
      return;
    }
    if (!report.replication().counts() && listed.role() != MemberRole.REPLICA) {
      boolean isLearner = listed.role() == MemberRole.LEARNER;
      add(
          Kind.MEMBER_NOT_VOTING,
          listed,
          isLearner
              ? " is a learner and does not vote yet"
              : " lost its data and does not vote yet");
    } else if (commitIndex != null && lags(report)) {
      long lag = commitIndex - report.replication().reachedIndex();
      String entries = TextFormat.count(lag) + (lag == 1 ? " entry" : " entries");
      add(Kind.MEMBER_LAGGING, listed, " is " + entries + " behind the leader");
    }
  }

  private void checkWarnings(Member member, NodeReport report) {
    MemberStatus listed = member.listed();
    checkCertificate(listed, report.certificateEndMillis());
    if (report.capacity().watchesExceedHeap()) {
      add(Kind.WATCHES_EXCEED_HEAP, listed, " has " + WATCHES_EXCEED_HEAP);
    }
    if (member.movedTo() != null) {
      add(
          Kind.MEMBER_MOVED,
          listed,
          " runs at " + member.movedTo() + ", but is recorded at " + listed.address());
    }
    if (report.wouldFormSecondCluster()) {
      add(
          Kind.FOUNDER_CANNOT_REJOIN,
          listed,
          " would form a second cluster if it lost its disk: restart it with --join-required "
              + otherVoters(listed));
    }
  }

  private String otherVoters(MemberStatus member) {
    return observation.members().stream()
        .map(Member::listed)
        .filter(other -> !other.node().equals(member.node()) && other.role() != MemberRole.REPLICA)
        .map(MemberStatus::address)
        .collect(Collectors.joining(","));
  }

  /** A member that lags cannot stand in for a failed one until it has caught up. */
  private boolean lags(NodeReport report) {
    return report.replication().reachedIndex() < context.dueIndex();
  }

  private void checkLink(MemberStatus member) {
    switch (member.linkState()) {
      case Transport.UNRESPONSIVE ->
          add(
              Kind.LOOP_STALLED,
              member,
              " is stalled: it accepts connections but does not respond");
      case Transport.CONNECTED -> add(Kind.MEMBER_DOWN, member, " does not respond");
      default -> add(Kind.MEMBER_DOWN, member, " is down (link: " + member.linkState() + ")");
    }
  }

  /** A full store concerns all members, and without a quorum none has a leader. */
  private void checkCondition(MemberStatus member, NodeReport report, boolean available) {
    Condition condition = report.condition();
    if (condition.kind() == Condition.Kind.DISK_FULL) {
      add(
          Kind.DISK_FULL,
          member,
          " is out of disk space" + (report.isReady() ? "" : ", and not ready"));
    } else if (!condition.isHealthy()
        && condition.kind() != Condition.Kind.STORE_FULL
        && (available || !condition.lacksLeader())) {
      add(Kind.MEMBER_UNHEALTHY, member, ": " + condition);
    }
  }

  private void checkCertificate(MemberStatus member, long endMillis) {
    long leftMillis = endMillis - context.wallMillis();
    long days = TimeUnit.MILLISECONDS.toDays(leftMillis);
    if (endMillis == 0 || days >= CERTIFICATE_WARNING_DAYS) {
      return;
    }
    String when = days < 2 ? TimeUnit.MILLISECONDS.toHours(leftMillis) + " h" : days + " days";
    add(
        Kind.CERTIFICATE_EXPIRING,
        member,
        leftMillis <= 0 ? "'s certificate has expired" : "'s certificate expires in " + when);
  }

  private void checkClusterWide() {
    List<NodeReport> reports = observation.reports();
    if (reports.stream()
        .anyMatch(report -> report.condition().kind() == Condition.Kind.STORE_FULL)) {
      problems.add(
          new Problem(Kind.STORE_FULL, null, "the store is full: only reads and deletes work"));
    }
    if (reports.stream().anyMatch(NodeReport::acceptsPlaintextPasswords)) {
      String risk = "passwords and tokens can be read on the network";
      problems.add(
          new Problem(Kind.AUTH_WITHOUT_TLS, null, "authentication is on without TLS: " + risk));
    }
  }

  /** A member that has restarted may not know yet, so the highest figure counts. */
  private void checkClientIds() {
    int percent = 0;
    for (NodeReport report : observation.reports()) {
      percent = Math.max(percent, report.capacity().clientIdsPercent());
    }
    if (percent >= CLIENT_IDS_WARNING_PERCENT) {
      String state = percent < 100 ? percent + "% used up" : "being refused";
      String text =
          ("client ids without session_start are " + state)
              + ": use one id per process, send session_start, or see 'kv-cli help forget-client-ids'";
      problems.add(new Problem(Kind.CLIENT_IDS_RUNNING_OUT, null, text));
    }
  }

  private void checkBackupAge() {
    Duration limit = context.backups().exceededMaxAge(context.wallMillis());
    if (limit != null) {
      Duration age = context.backups().backupAge(context.wallMillis());
      String last =
          age == null ? "no backup is known" : "the last backup is " + Ages.format(age) + " old";
      problems.add(
          new Problem(
              Kind.BACKUP_OVERDUE, null, last + ", but one is due every " + Ages.format(limit)));
    }
  }

  /** An idle cluster has no lag, so only the missing reports show that its archiver is dead. */
  private void checkArchive() {
    Duration silence = context.backups().archiverSilence(context.wallMillis());
    Duration lag = context.backups().archiveLag(context.wallMillis(), commitIndex);
    if (silence.compareTo(BackupStatus.MAX_ARCHIVE_LAG) > 0) {
      String text =
          lag == null
              ? "the cluster was restored, and is not archived again yet"
              : "the archiver has not reported for " + Ages.format(silence);
      problems.add(new Problem(Kind.ARCHIVE_BEHIND, null, text));
    } else if (lag != null && lag.compareTo(BackupStatus.MAX_ARCHIVE_LAG) > 0) {
      problems.add(
          new Problem(Kind.ARCHIVE_BEHIND, null, "the archive is " + Ages.format(lag) + " behind"));
    }
    String fault =
        switch (context.backups().archive().range().fault()) {
          case NONE -> null;
          case GAP -> "the archive has a gap: some recent writes cannot be restored";
          case DAMAGE -> "the archive has a damaged file";
          case CLOCK -> "the archive records no times: the archiver's clock and a member's differ";
        };
    if (fault != null) {
      problems.add(new Problem(Kind.ARCHIVE_INCOMPLETE, null, fault));
    }
  }

  private void checkCopy() {
    BackupCopies.Copy copy = context.backups().copy();
    Duration lag = context.backups().copyLag(context.wallMillis(), commitIndex);
    if (copy != null && lag != null && lag.compareTo(BackupStatus.MAX_ARCHIVE_LAG) > 0) {
      String text =
          copy.index() == 0
              ? "the off-site copy has not been confirmed for " + Ages.format(lag)
              : "the off-site copy is " + Ages.format(lag) + " behind";
      problems.add(new Problem(Kind.COPY_BEHIND, null, text));
    }
  }

  private void add(Kind kind, MemberStatus member, String predicate) {
    problems.add(new Problem(kind, member.node(), "node " + member.node() + predicate));
  }

  /** A follower's configuration does not say which voters are wiped, but their reports do. */
  private MemberHealth describe(Member member, boolean available) {
    MemberStatus listed = member.listed();
    NodeReport report = member.report();
    boolean isWiped =
        available
            && listed.role() == MemberRole.VOTER
            && report != null
            && !report.replication().counts();
    return new MemberHealth(
        listed.node(),
        listed.address(),
        isWiped ? MemberRole.WIPED : listed.role(),
        available && member.equals(leader),
        listed.linkState(),
        report,
        report == null || commitIndex == null
            ? null
            : Long.valueOf(Math.max(0, commitIndex - report.replication().reachedIndex())));
  }
}
