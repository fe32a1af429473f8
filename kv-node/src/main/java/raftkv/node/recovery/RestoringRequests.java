package raftkv.node.recovery;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.AppliedEntries;
import raftkv.node.contract.Backup;
import raftkv.node.contract.Condition;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.HashRequest;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.NodeHeader;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.contract.TransferRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.EventLoop;
import raftkv.ports.LogFragments;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateHash;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Configuration;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.raft.Standing;

/**
 * Refuses requests while the node's log is being repaired, and reports the progress in its status.
 */
final class RestoringRequests implements Requests {
  private static final Refusal RECOVERING = Refusal.notReady("recovering");

  private final NodeConfig config;
  private final EventLoop loop;
  private final Transport transport;
  private final LogFragments found;
  private final Configuration configuration;
  private final Supplier<Condition> condition;
  private final long startedNanos;

  RestoringRequests(
      NodeConfig config,
      EventLoop loop,
      Transport transport,
      LogFragments found,
      Configuration configuration,
      Supplier<Condition> condition) {
    this.config = config;
    this.loop = loop;
    this.transport = transport;
    this.found = found;
    this.configuration = configuration;
    this.condition = condition;
    this.startedNanos = loop.nowNanos();
  }

  @Override
  public void write(WriteRequest request, Consumer<Outcome<Written>> answer) {
    refuse(answer, RECOVERING);
  }

  @Override
  public void read(ReadRequest request, Consumer<Outcome<Long>> answer) {
    refuse(answer, RECOVERING);
  }

  @Override
  public void transfer(TransferRequest request, Consumer<Outcome<NodeId>> answer) {
    refuse(answer, Refusal.notLeader());
  }

  /** Nothing is applied yet. */
  @Override
  public void stateHash(HashRequest request, Consumer<Outcome<HashAnswer>> answer) {
    refuse(answer, Refusal.futureIndex(Math.max(1, request.index()), 0));
  }

  @Override
  public void snapshot(SnapshotRequest request, Consumer<Outcome<SnapshotFile>> answer) {
    refuse(answer, RECOVERING);
  }

  @Override
  public void readLog(
      long afterIndex, long throughIndex, Consumer<Outcome<AppliedEntries>> answer) {
    refuse(answer, RECOVERING);
  }

  @Override
  public void backup(SnapshotRequest request, Consumer<Outcome<Backup>> answer) {
    refuse(answer, RECOVERING);
  }

  @Override
  public void lease(LeaseRequest request, Consumer<Outcome<LeaseRequest.LeaseTime>> answer) {
    refuse(answer, RECOVERING);
  }

  @Override
  public void finishUpgrade(Consumer<Outcome<String>> answer) {
    refuse(answer, Refusal.notLeader());
  }

  private <T> void refuse(Consumer<Outcome<T>> answer, Refusal refusal) {
    loop.execute(() -> answer.accept(Outcome.refused(refusal)));
  }

  /** Nothing changes until the node runs, which has other requests. */
  @Override
  public void onChange(BooleanSupplier task) {}

  @Override
  public void changeMembers(MemberRequest request, Consumer<Outcome<MemberResult>> answer) {
    refuse(answer, RECOVERING);
  }

  @Override
  public void listMembers(long deadlineNanos, Consumer<Outcome<MemberList>> answer) {
    refuse(answer, RECOVERING);
  }

  @Override
  public void onSuspension(Consumer<@Nullable Refusal> listener) {}

  @Override
  public void onContact(Consumer<Contact> listener) {}

  @Override
  public void status(Consumer<NodeStatus> answer) {
    loop.execute(() -> answer.accept(status()));
  }

  private NodeStatus status() {
    return new NodeStatus(
        config.raft().self(),
        view(),
        StateHash.EMPTY,
        "",
        condition.get(),
        NodeStatus.Service.NONE,
        null,
        -1,
        NodeStatus.LeaderStatus.NONE,
        loop.nowNanos() - startedNanos,
        0,
        configuration.members().stream().map(this::member).toList(),
        new NodeStatus.SnapshotStatus(0, 0, 0, 0, false, 0, 0),
        new NodeStatus.TurnStatus(0, 0, 0, 0),
        NodeStatus.StoreStatus.UNKNOWN,
        NodeStatus.ValueStatus.UNKNOWN,
        ConfigurationStatus.of(configuration, ConfigurationStatus.UNKNOWN, ""),
        false);
  }

  private NodeStatus.MemberStatus member(NodeId node) {
    String link = node.equals(config.raft().self()) ? "" : transport.linkState(node);
    return NodeStatus.MemberStatus.listed(
        configuration, transport.startupAddresses(), node, false, link);
  }

  private NodeView view() {
    return new NodeView(
        NodeView.RoleName.FOLLOWER,
        found.hardState().term(),
        null,
        found.hardState().votedFor(),
        found.hardState().incarnation(),
        false,
        null,
        0,
        found.last().index(),
        0,
        0,
        found.base().index() + 1,
        false,
        -1,
        -1,
        0,
        config.raft().elections().timeoutMaxNanos(),
        List.of(),
        List.of(),
        configuration,
        Standing.JOINING,
        0,
        false);
  }

  /** There are no turns here. */
  @Override
  public void whenTurnEnds(Runnable task) {
    loop.execute(task);
  }

  @Override
  public NodeHeader header() {
    return new NodeHeader(null, config.raft().self(), found.hardState().term(), 0, null);
  }

  @Override
  public long nowNanos() {
    return loop.nowNanos();
  }
}
