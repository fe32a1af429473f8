package raftkv.cli.status;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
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
import raftkv.proto.kv.v1.SnapshotResponse;

/** Makes nodes take a snapshot now. */
@Command(
    name = "snapshot",
    description = "Make the nodes write a checkpoint. This is not a backup.",
    footer = {
      "",
      "Exit codes: 0 success; 3 a member did not take one. Default --timeout: 60s.",
    })
public final class SnapshotCommand implements Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

  @ParentCommand private @Nullable RootCommand root;

  private final List<Json> nodes = new ArrayList<>();
  private final Table table = new Table("NODE", "ENDPOINT", "INDEX", "BYTES", "HASH");
  private boolean complete = true;

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    ClusterCalls cluster = shared.everyNode();
    Duration timeout = shared.timeoutOr(DEFAULT_TIMEOUT);
    RemainingTime time = new RemainingTime(timeout);
    Duration statusTimeout =
        new RemainingTime(timeout.dividedBy(4)).atMost(shared.probeTimeout(STATUS_TIMEOUT));
    ClusterView view = ClusterView.ask(cluster, statusTimeout);
    new FailureReporter(shared).reportTlsFailure("snapshot", view);
    Map<Integer, CompletableFuture<SnapshotResponse>> requests = new HashMap<>();
    for (int i = 0; i < cluster.endpoints().size(); i++) {
      if (!ClusterView.isRemoved(view.statuses().get(i))) {
        requests.put(i, cluster.snapshot(i, time.atMost(timeout)));
      }
    }
    for (int i = 0; i < cluster.endpoints().size(); i++) {
      String endpoint = cluster.endpoints().get(i);
      CompletableFuture<SnapshotResponse> request = requests.get(i);
      if (request == null) {
        table.row("-", endpoint, "-", "-", "removed");
        nodes.add(new Json().with("endpoint", endpoint).with("removed", true));
      } else {
        add(endpoint, request);
      }
    }
    if (shared.discovers()) {
      addUnreached(UnreachedMembers.of(cluster, view, time.atMost(statusTimeout)));
    }
    shared.printer().printVerbatim(table.toString(), new Json().with("nodes", nodes));
    return complete && !requests.isEmpty() ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }

  private void addUnreached(UnreachedMembers unreached) {
    complete &= unreached.isComplete();
    for (Member member : unreached.members()) {
      String id = Integer.toString(member.getNodeId());
      table.row(id, member.getEndpoint(), "-", "-", CopyFailure.NOT_CONNECTED);
      nodes.add(UnreachedMembers.json(member));
    }
  }

  private void add(String endpoint, CompletableFuture<SnapshotResponse> question) {
    try {
      SnapshotResponse taken = Futures.on(question);
      int node = taken.getHeader().getNodeId();
      table.row(
          Integer.toString(node),
          endpoint,
          Long.toString(taken.getIndex()),
          Long.toString(taken.getSizeBytes()),
          taken.getStateHash());
      nodes.add(
          new Json()
              .with("node_id", node)
              .with("endpoint", endpoint)
              .with("index", taken.getIndex())
              .with("size_bytes", taken.getSizeBytes())
              .with("state_hash", taken.getStateHash()));
    } catch (KvException refused) {
      ClusterView.throwIfDenial(refused);
      complete = false;
      table.row("-", endpoint, "-", "-", refused.reason() + ": " + refused.getMessage());
      nodes.add(new Json().with("endpoint", endpoint).with("error", refused.reason()));
    }
  }
}
