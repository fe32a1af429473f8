package raftkv.cli.status;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Table;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.StateHashResponse;
import raftkv.proto.kv.v1.StatusResponse;

/** Compares the state hashes of all nodes at the same index. */
@Command(
    name = "hash",
    description = "Compare the nodes' state hashes at the highest applied index.",
    footer = {"", "Exit codes: 0 all equal; 1 they differ; 3 a node did not respond."})
public final class HashCommand implements Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

  /** An attempt to find the index gets a quarter of the timeout. */
  private static final int PARTS = 4;

  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--index",
      paramLabel = "INDEX",
      description = "Compare at this index instead. It must be recent.")
  private @Nullable Long index;

  private final Set<String> hashes = new HashSet<>();
  private final List<Json> nodes = new ArrayList<>();
  private final Table table = new Table("NODE", "ENDPOINT", "INDEX", "HASH");
  private boolean complete = true;
  private boolean diverged;
  private boolean hasOtherIndex;

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    Long chosen = index;
    if (chosen != null && chosen < 1) {
      throw new UsageError("invalid --index " + chosen + ": indexes start at 1");
    }
    RootCommand shared = Objects.requireNonNull(root);
    ClusterCalls cluster = shared.everyNode();
    Duration whole = shared.timeoutOr(DEFAULT_TIMEOUT);
    RemainingTime time = new RemainingTime(whole);
    ClusterView view = askForIndex(cluster, time, whole.dividedBy(PARTS));
    new FailureReporter(shared).reportTlsFailure("hash", view);
    long at = chosen == null ? highestApplied(view.withoutRemoved()) : chosen;
    Map<Integer, CompletableFuture<StateHashResponse>> questions = new HashMap<>();
    for (int i = 0; i < cluster.endpoints().size(); i++) {
      if (!ClusterView.isRemoved(view.statuses().get(i))) {
        questions.put(i, cluster.stateHash(i, at, time.atMost(whole)));
      }
    }
    for (int i = 0; i < cluster.endpoints().size(); i++) {
      CompletableFuture<StateHashResponse> question = questions.get(i);
      if (question == null) {
        addRemoved(cluster.endpoints().get(i));
      } else {
        add(cluster.endpoints().get(i), question, at);
      }
    }
    if (shared.discovers()) {
      addUnreached(UnreachedMembers.of(cluster, view, time.atMost(whole)));
    }
    String verdict = verdict();
    // JSON keeps the same verdict, because programs read it.
    boolean alone = questions.size() == 1 && verdict.equals("equal");
    String shown = alone ? "one node asked, nothing compared" : verdict;
    Json json = new Json().with("index", at).with("verdict", verdict).with("nodes", nodes);
    boolean any = diverged || !hashes.isEmpty();
    shared.printer().printVerbatim(table + "\n" + shown + (any ? " at index " + at : ""), json);
    return code();
  }

  /** A hanging node delays the others by one part. If none responds in that time, all get more. */
  private static ClusterView askForIndex(ClusterCalls cluster, RemainingTime time, Duration part) {
    ClusterView view = ClusterView.ask(cluster, time.atMost(part));
    return view.anyAnswered() ? view : ClusterView.ask(cluster, time.atMost(part.multipliedBy(2)));
  }

  private boolean isDifferent() {
    return diverged || hashes.size() > 1;
  }

  private String verdict() {
    if (isDifferent()) {
      return "DIFFERENT";
    }
    if (hashes.isEmpty()) {
      return hasOtherIndex ? "no node reported its index in time" : "no node answered";
    }
    return complete ? "equal" : "equal as far as nodes answered";
  }

  private int code() {
    if (isDifferent()) {
      return ExitCode.NOT_MET;
    }
    return complete && !hashes.isEmpty() ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }

  private static long highestApplied(ClusterView view) {
    long highest = 0;
    for (StatusResponse status : view.statuses()) {
      highest = status == null ? highest : Math.max(highest, status.getAppliedIndex());
    }
    return highest;
  }

  private void add(String endpoint, CompletableFuture<StateHashResponse> question, long at) {
    try {
      StateHashResponse answer = Futures.on(question);
      if (answer.getIndex() == at) {
        hashes.add(answer.getStateHash());
      } else {
        // No index was found, so each node returns the hash at its last one. Such hashes cannot be
        // compared.
        complete = false;
        hasOtherIndex = true;
      }
      int node = answer.getHeader().getNodeId();
      row(Integer.toString(node), endpoint, answer.getIndex(), answer.getStateHash());
      nodes.add(
          new Json()
              .with("node_id", node)
              .with("endpoint", endpoint)
              .with("index", answer.getIndex())
              .with("state_hash", answer.getStateHash()));
    } catch (KvException failure) {
      ClusterView.throwIfDenial(failure);
      if (failure.reason().equals("STATE_DIVERGED")) {
        addDiverged(endpoint, failure.details());
      } else {
        complete = false;
        table.row("-", endpoint, "-", "no answer: " + failure.reason());
        nodes.add(new Json().with("endpoint", endpoint).with("error", failure.reason()));
      }
    }
  }

  private void addUnreached(UnreachedMembers unreached) {
    complete &= unreached.isComplete();
    for (Member member : unreached.members()) {
      String id = Integer.toString(member.getNodeId());
      table.row(id, member.getEndpoint(), "-", "no answer: " + CopyFailure.NOT_CONNECTED);
      nodes.add(UnreachedMembers.json(member));
    }
  }

  /** A removed node has stopped applying the log, so there is nothing to compare. */
  private void addRemoved(String endpoint) {
    table.row("-", endpoint, "-", "removed");
    nodes.add(new Json().with("endpoint", endpoint).with("removed", true));
  }

  /** Adds a fenced node. Its error names the index at which it differed, and both hashes. */
  private void addDiverged(String endpoint, Map<String, String> details) {
    diverged = true;
    long since = number(details, "index");
    long node = number(details, "node_id");
    String own = details.getOrDefault("own_hash", "");
    String majority = details.getOrDefault("majority_hash", "");
    row(
        node == 0 ? "-" : Long.toString(node),
        endpoint,
        since,
        own + " (fenced; the majority: " + majority + ")");
    nodes.add(
        new Json()
            .with("node_id", node)
            .with("endpoint", endpoint)
            .with("index", since)
            .with("state_hash", own)
            .with("majority_hash", majority)
            .with("error", "STATE_DIVERGED"));
  }

  private void row(String node, String endpoint, long at, String hash) {
    table.row(node, endpoint, Long.toString(at), hash);
  }

  private static long number(Map<String, String> details, String name) {
    String digits = details.getOrDefault(name, "");
    return digits.matches("\\d{1,18}") ? Long.parseLong(digits) : 0;
  }
}
