package raftkv.node.members;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.Condition;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.turn.JoinSettings;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.raft.Bytes;
import raftkv.raft.Membership;
import raftkv.raft.Standing;

/**
 * Asks to become a member until the log lists this node, at every {@code --join} address
 * independently (safety rule 13.15). Also decides whether a founder may form a new cluster: only
 * after every address has had its chance to respond and the required ones have responded, and never
 * once an existing cluster has shown itself (13.6, 13.24). Owned by the loop.
 */
final class Joiner {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  /** The first attempt is short, because formation waits for it. */
  static final long FIRST_TIMEOUT_NANOS = 2_000_000_000L;

  private static final long TIMEOUT_NANOS = RequestDeadline.DEFAULT_NANOS;
  private static final long RETRY_NANOS = 500_000_000L;
  private static final long REPEAT_LOG_NANOS = 30_000_000_000L;

  /** The reason with which a node refuses its own request. */
  static final String LEADS_HERE = "the address leads to this node";

  /** How much an attempt tells about the node's prospects, in ascending order. */
  private enum Result {
    NO_RESPONSE,
    NO_CLUSTER,
    NO_DECISION,
    REFUSED,
    ACCEPTED
  }

  private record Attempt(Result result, String sentence) {}

  private final NodeContext context;
  private final NodePorts ports;
  private final JoinSettings settings;

  /** The last completed attempt at each address. */
  private final Map<String, Attempt> attempts = new LinkedHashMap<>();

  private boolean clusterExists;
  private boolean mayForm;
  private @Nullable Condition formationObstacle;
  private boolean gaveUp;

  /**
   * Whether this process began blank with {@code --replace}, and its address is not recorded yet.
   */
  private boolean replaces;

  private @Nullable Attempt best;
  private @Nullable Result logged;
  private long quietUntilNanos;

  Joiner(NodeContext context, NodePorts ports) {
    this.context = context;
    this.ports = ports;
    this.settings = context.config.join();
  }

  void start() {
    replaces = isBlank() && settings.replace();
    if (isUnlisted() && !settings.addresses().isEmpty()) {
      context.raft.allowFormation(false);
      settings.addresses().forEach(address -> ask(address, FIRST_TIMEOUT_NANOS));
    }
  }

  /** Whether this node waits for an existing cluster instead of forming one. */
  boolean awaitsCluster() {
    return isBlank() && (clusterExists || !isFounder());
  }

  /** What this node waits for while its log is empty. */
  String obstacle() {
    if (best != null) {
      return best.sentence();
    }
    return clusterExists ? "waiting for the leader" : "contacting the cluster";
  }

  /** Why this founder does not form a cluster although it has found none, or null. */
  @Nullable Condition formationObstacle() {
    return isBlank() ? formationObstacle : null;
  }

  /** Called when a node of a formed cluster has shown itself. */
  void onClusterSeen(String where) {
    if (clusterExists) {
      return;
    }
    if (isBlank() && isFounder()) {
      LOG.info("not forming a new cluster: one exists at {} node={}", where, context.self());
    }
    clusterExists = true;
    context.raft.allowFormation(false);
  }

  private void ask(String address, long timeoutNanos) {
    Membership committed = context.raft.configuration().committed();
    if (committed != null
        && settings.advertised().equalsIgnoreCase(committed.address(context.self()))) {
      replaces = false;
    }
    if (!(isUnlisted() || replaces) || gaveUp || context.state.isStopping()) {
      return;
    }
    if (context.hasLeaderContact() && !replaces) {
      retry(address);
      return;
    }
    Operation join =
        new Operation.Join(
            context.self(),
            settings.advertised(),
            settings.replica(),
            replaces,
            context.raft.view().incarnation(),
            context.config.snapshots().heapBytes());
    // Half of the time is left for connecting.
    Bytes request = MemberCodec.encode(new MemberCodec.Request(join, timeoutNanos / 2));
    ports.transport().join(address, request, timeoutNanos, reply -> inNextTurn(address, reply));
  }

  private void inNextTurn(String address, Outcome<Bytes> reply) {
    context.deadlines.at(context.now(), () -> onReply(address, reply));
    context.wake();
  }

  private void retry(String address) {
    context.deadlines.at(context.now() + RETRY_NANOS, () -> ask(address, TIMEOUT_NANOS));
  }

  private void onReply(String address, Outcome<Bytes> reply) {
    JoinResponse response = reply.isDone() ? MemberCodec.decodeJoinResponse(reply.get()) : null;
    if (!isBlank() || gaveUp) {
      // The leader has accepted this address, if only as another name of the recorded one.
      replaces &= response == null || !response.formed() || response.refusal() != null;
      retry(address);
      return;
    }
    attempts.put(address, attemptOf(address, reply, response));
    if (response != null && response.formed()) {
      onClusterSeen(address);
      giveUpIfHopeless(response.refusal());
    } else if (!clusterExists && attempts.size() == settings.addresses().size()) {
      decideFormation();
    }
    report();
    retry(address);
  }

  /** A node that does not respond may hold the data of a cluster that this founder has lost. */
  private void decideFormation() {
    if (mayForm || !isFounder()) {
      return;
    }
    List<String> awaited =
        (awaitsAll() ? otherAddresses() : settings.required())
            .stream().distinct().filter(this::isSilent).toList();
    if (!awaited.isEmpty()) {
      holdFormation(awaited, awaitsAll() ? "--join" : "--join-required");
      return;
    }
    mayForm = true;
    formationObstacle = null;
    context.raft.allowFormation(true);
  }

  /** Several founders hold each other back. A sole founder has only the responses to go by. */
  private boolean awaitsAll() {
    return context.config.raft().founders().equals(List.of(context.self()))
        && settings.required().isEmpty();
  }

  /**
   * Whether one address alone decides if this node forms a cluster. That may be a name for all
   * nodes, so a response from this node itself proves nothing.
   */
  boolean dependsOnOneAddress() {
    return isBlank() && awaitsAll() && otherAddresses().size() == 1;
  }

  /** A node may be unable to reach its own address, as behind a NAT. */
  private List<String> otherAddresses() {
    String listed = ports.transport().startupAddresses().get(context.self());
    return settings.addresses().stream()
        .filter(address -> !address.equalsIgnoreCase(settings.advertised()))
        .filter(address -> !address.equalsIgnoreCase(listed))
        .toList();
  }

  private boolean isSilent(String address) {
    return Objects.requireNonNull(attempts.get(address)).result() == Result.NO_RESPONSE;
  }

  private void holdFormation(List<String> awaited, String option) {
    String names = String.join(", ", awaited);
    String reason =
        ("waiting for a response from " + names + ", which may belong to an existing cluster:")
            + (" start each, or remove it from " + option + " if it has no data");
    if (Objects.requireNonNull(attempts.get(awaited.getFirst())).sentence().contains(LEADS_HERE)) {
      reason =
          (names + " leads to this node. If a cluster exists, add another member to --join.")
              + " Only for a new cluster, pass this node's address as --join-required";
    }
    Condition obstacle = new Condition(Condition.Kind.FORMING, reason);
    if (!obstacle.equals(formationObstacle)) {
      formationObstacle = obstacle;
      LOG.warn("{} node={}", obstacle, context.self());
    }
  }

  private Attempt attemptOf(String address, Outcome<Bytes> reply, @Nullable JoinResponse response) {
    if (response == null) {
      Refusal failure = reply.refusal();
      String reason = failure == null ? "its response is unreadable" : reasonOf(failure);
      return new Attempt(
          Result.NO_RESPONSE, "no response from " + address + " (" + reason + "): check --join");
    }
    Refusal refusal = response.refusal();
    if (!response.formed()) {
      return new Attempt(
          Result.NO_CLUSTER, "the node at " + address + " is not part of a cluster yet");
    } else if (refusal == null) {
      return new Attempt(
          Result.ACCEPTED,
          "listed as a member, waiting for the leader to connect to " + settings.advertised());
    }
    boolean isDecision =
        refusal.reason().retry() == Refusal.Retry.UNSAID
            && refusal.fate() == Refusal.Fate.NOT_APPLIED;
    return isDecision
        ? new Attempt(Result.REFUSED, refusal.sentence())
        : new Attempt(Result.NO_DECISION, address + ": " + refusal.sentence());
  }

  private static String reasonOf(Refusal failure) {
    return failure.details().getOrDefault("waits_for", failure.sentence());
  }

  private void giveUpIfHopeless(@Nullable Refusal refusal) {
    ExitCode exitCode = refusal == null ? null : MemberRefusals.exitCodeOf(refusal);
    if (refusal != null && exitCode != null) {
      gaveUp = true;
      String sentence = "cannot join: " + refusal.sentence();
      LOG.error("{} node={} exit={}", sentence, context.self(), exitCode.code());
      ports.failures().accept(new NodeFailure(exitCode, sentence, null));
    }
  }

  /** Logs the most telling attempt when it changes in kind, and now and then. */
  private void report() {
    Attempt top =
        attempts.values().stream().max(Comparator.comparing(Attempt::result)).orElseThrow();
    best = top;
    boolean isNews = top.result() != logged || context.now() - quietUntilNanos >= 0;
    boolean isPremature =
        top.result().compareTo(Result.NO_CLUSTER) <= 0
            && attempts.size() < settings.addresses().size();
    if (isNews && awaitsCluster() && !isPremature && !gaveUp) {
      boolean isRepeat = top.result() == logged;
      logged = top.result();
      quietUntilNanos = context.now() + REPEAT_LOG_NANOS;
      if (top.result() != Result.ACCEPTED) {
        Level level = top.result() == Result.REFUSED ? Level.ERROR : Level.WARN;
        LOG.log(level, "cannot join: {}; retrying node={}", top.sentence(), context.self());
      } else if (isRepeat && !context.hasLeaderContact()) {
        LOG.warn(
            "joining: {}; if that is not this node's address, correct --advertise or --peers"
                + " node={}",
            top.sentence(),
            context.self());
      } else {
        LOG.info("joining: {} node={}", top.sentence(), context.self());
      }
    }
  }

  /**
   * A leader sends its log to a new member before the CONFIG entry is committed. If that entry is
   * overwritten, the node has a log that does not list it, and has to ask again.
   */
  private boolean isUnlisted() {
    return isBlank() || context.raft.standing() == Standing.JOINING;
  }

  private boolean isBlank() {
    return context.raft.configuration().latest() == null;
  }

  private boolean isFounder() {
    return context.config.raft().founders().contains(context.self());
  }
}
