package raftkv.simulation.node;

import java.util.ArrayList;
import java.util.List;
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
import raftkv.ports.SnapshotFile;
import raftkv.ports.Written;
import raftkv.raft.NodeId;

/** Shows checkers the writes that a request layer passes to its node, and their outcomes. */
public final class ObservedRequests implements Requests {
  /** Follows the writes for some time. */
  public interface Observer {
    /** A write is passed to the node. Returns what gets its outcome, before the layer does. */
    Consumer<Outcome<Written>> onWrite();

    /** Whether later writes are of no interest. */
    boolean isDone();
  }

  private final Requests node;
  private final List<Observer> observers = new ArrayList<>();
  private long writes;

  ObservedRequests(Requests node) {
    this.node = node;
  }

  public void add(Observer observer) {
    observers.add(observer);
  }

  /** The number of writes that have been passed to the node. */
  public long writes() {
    return writes;
  }

  @Override
  public void write(WriteRequest request, Consumer<Outcome<Written>> answer) {
    writes++;
    observers.removeIf(Observer::isDone);
    Consumer<Outcome<Written>> all = answer;
    for (Observer observer : observers) {
      all = observer.onWrite().andThen(all);
    }
    node.write(request, all);
  }

  @Override
  public void read(ReadRequest request, Consumer<Outcome<Long>> answer) {
    node.read(request, answer);
  }

  @Override
  public void transfer(TransferRequest request, Consumer<Outcome<NodeId>> answer) {
    node.transfer(request, answer);
  }

  @Override
  public void lease(LeaseRequest request, Consumer<Outcome<LeaseRequest.LeaseTime>> answer) {
    node.lease(request, answer);
  }

  @Override
  public void stateHash(HashRequest request, Consumer<Outcome<HashAnswer>> answer) {
    node.stateHash(request, answer);
  }

  @Override
  public void snapshot(SnapshotRequest request, Consumer<Outcome<SnapshotFile>> answer) {
    node.snapshot(request, answer);
  }

  @Override
  public void finishUpgrade(Consumer<Outcome<String>> answer) {
    node.finishUpgrade(answer);
  }

  @Override
  public void backup(SnapshotRequest request, Consumer<Outcome<Backup>> answer) {
    node.backup(request, answer);
  }

  @Override
  public void readLog(
      long afterIndex, long throughIndex, Consumer<Outcome<AppliedEntries>> answer) {
    node.readLog(afterIndex, throughIndex, answer);
  }

  @Override
  public void changeMembers(MemberRequest request, Consumer<Outcome<MemberResult>> answer) {
    node.changeMembers(request, answer);
  }

  @Override
  public void listMembers(long deadlineNanos, Consumer<Outcome<MemberList>> answer) {
    node.listMembers(deadlineNanos, answer);
  }

  @Override
  public void onSuspension(Consumer<@Nullable Refusal> listener) {
    node.onSuspension(listener);
  }

  @Override
  public void onContact(Consumer<Contact> listener) {
    node.onContact(listener);
  }

  @Override
  public boolean hasLostValues() {
    return node.hasLostValues();
  }

  @Override
  public void status(Consumer<NodeStatus> answer) {
    node.status(answer);
  }

  @Override
  public void whenTurnEnds(Runnable task) {
    node.whenTurnEnds(task);
  }

  @Override
  public void onChange(BooleanSupplier task) {
    node.onChange(task);
  }

  @Override
  public NodeHeader header() {
    return node.header();
  }

  @Override
  public long nowNanos() {
    return node.nowNanos();
  }
}
