package raftkv.node;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.AppliedEntries;
import raftkv.node.contract.Backup;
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
import raftkv.node.leases.LeaseRouter;
import raftkv.node.members.Members;
import raftkv.node.readiness.Readiness;
import raftkv.node.requests.RequestRouters;
import raftkv.node.snapshots.Snapshots;
import raftkv.node.turn.AfterTurn;
import raftkv.node.turn.Inbox;
import raftkv.node.values.Values;
import raftkv.ports.EventLoop;
import raftkv.ports.SnapshotFile;
import raftkv.ports.Written;
import raftkv.raft.NodeId;

/** Puts requests into the inbox, or refuses them if it is full. */
final class LoopRequests implements Requests {

  /** The assumed size of a request without a command. */
  private static final int SMALL_BYTES = 64;

  private final EventLoop loop;
  private final Inbox inbox;
  private final RequestRouters routers;
  private final Snapshots snapshots;
  private final StatusReport report;
  private final Readiness readiness;
  private final AfterTurn afterTurn;
  private final LeaseRouter leases;
  private final Members members;
  private final Values values;

  LoopRequests(
      EventLoop loop,
      Inbox inbox,
      Handlers handlers,
      StatusReport report,
      Readiness readiness,
      AfterTurn afterTurn,
      Values values) {
    this.values = values;
    this.readiness = readiness;
    this.loop = loop;
    this.inbox = inbox;
    this.routers = handlers.routers();
    this.snapshots = handlers.snapshots();
    this.report = report;
    this.afterTurn = afterTurn;
    this.leases = handlers.leases();
    this.members = handlers.members();
  }

  @Override
  public void write(WriteRequest request, Consumer<Outcome<Written>> answer) {
    int size = SMALL_BYTES + request.command().length();
    inbox.submit(size, answer, () -> routers.writes.begin(request, answer));
  }

  @Override
  public void read(ReadRequest request, Consumer<Outcome<Long>> answer) {
    inbox.submit(SMALL_BYTES, answer, () -> routers.reads.begin(request, answer));
  }

  @Override
  public void transfer(TransferRequest request, Consumer<Outcome<NodeId>> answer) {
    inbox.submit(SMALL_BYTES, answer, () -> members.transfer(request, answer));
  }

  @Override
  public void lease(LeaseRequest request, Consumer<Outcome<LeaseRequest.LeaseTime>> answer) {
    inbox.submit(SMALL_BYTES, answer, () -> leases.begin(request, answer));
  }

  @Override
  public void stateHash(HashRequest request, Consumer<Outcome<HashAnswer>> answer) {
    inbox.submit(SMALL_BYTES, answer, () -> routers.hashes.begin(request, answer));
  }

  @Override
  public void snapshot(SnapshotRequest request, Consumer<Outcome<SnapshotFile>> answer) {
    inbox.submit(SMALL_BYTES, answer, () -> snapshots.own.begin(request, answer));
  }

  @Override
  public void finishUpgrade(Consumer<Outcome<String>> answer) {
    inbox.submit(SMALL_BYTES, answer, () -> answer.accept(report.finishUpgrade()));
  }

  @Override
  public void readLog(
      long afterIndex, long throughIndex, Consumer<Outcome<AppliedEntries>> answer) {
    inbox.submit(
        SMALL_BYTES, answer, () -> snapshots.applied.read(afterIndex, throughIndex, answer));
  }

  @Override
  public void backup(SnapshotRequest request, Consumer<Outcome<Backup>> answer) {
    inbox.submit(SMALL_BYTES, answer, () -> snapshots.backups.begin(request, answer));
  }

  @Override
  public void changeMembers(MemberRequest request, Consumer<Outcome<MemberResult>> answer) {
    inbox.submit(SMALL_BYTES, answer, () -> members.change(request, answer));
  }

  @Override
  public void listMembers(long deadlineNanos, Consumer<Outcome<MemberList>> answer) {
    inbox.submit(SMALL_BYTES, answer, () -> members.list(deadlineNanos, answer));
  }

  @Override
  public void onSuspension(Consumer<@Nullable Refusal> listener) {
    members.onSuspension(listener);
  }

  @Override
  public void onContact(Consumer<Contact> listener) {
    loop.execute(() -> readiness.subscribe(listener));
  }

  @Override
  public boolean hasLostValues() {
    return values.hasLosses();
  }

  @Override
  public void status(Consumer<NodeStatus> answer) {
    loop.execute(() -> answer.accept(report.now(loop.nowNanos())));
  }

  @Override
  public void whenTurnEnds(Runnable task) {
    afterTurn.add(task);
  }

  @Override
  public void onChange(BooleanSupplier task) {
    routers.changes.add(task);
  }

  @Override
  public NodeHeader header() {
    return report.header();
  }

  @Override
  public long nowNanos() {
    return loop.nowNanos();
  }
}
