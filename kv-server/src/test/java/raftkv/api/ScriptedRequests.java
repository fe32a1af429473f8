package raftkv.api;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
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
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/** A node whose answers are set by the test. It answers at once and records the requests. */
final class ScriptedRequests implements Requests {
  static final long NOW = 1_000_000_000_000L;

  Outcome<Written> writeOutcome = Outcome.refused(Refusal.noLeader());
  Outcome<Long> readAnswer = Outcome.of(7L);
  Outcome<HashAnswer> hashAnswer = Outcome.refused(Refusal.overloaded("nothing"));
  Outcome<NodeId> transferOutcome = Outcome.refused(Refusal.transferFailed());
  Outcome<SnapshotFile> snapshotOutcome = Outcome.refused(Refusal.notReady("nothing"));
  Outcome<Backup> backupOutcome = Outcome.refused(Refusal.notReady("nothing"));
  Outcome<LeaseRequest.LeaseTime> leaseTime = Outcome.refused(Refusal.leaseNotFound(7));
  Consumer<Consumer<Outcome<LeaseRequest.LeaseTime>>> leaseHandler =
      answer -> give(() -> answer.accept(leaseTime));

  /** If set, writes are applied here, and reads wait for what is applied. */
  @Nullable AppliedLog log;

  /** If set, the header cannot be made: a fault in each answer. */
  boolean faulty;

  private final List<Consumer<Contact>> contactListeners = new ArrayList<>();

  /** The leader that the header names. */
  @Nullable NodeId leader = new NodeId(3);

  /** If set, answers wait here until the test runs them. */
  @Nullable Deque<Runnable> held;

  /** If set, a turn is in progress, and these tasks wait for its end. */
  @Nullable List<Runnable> turn;

  /**
   * Used if {@link #turn} is null. Then each answer is a turn, and an answer given at its end
   * belongs to the next turn.
   */
  private final Deque<Runnable> ends = new ArrayDeque<>();

  private boolean ending;

  long nowNanos = NOW;
  boolean hasLostValues;
  long configurationIndex;
  String leaderAddress = "";

  int writes;
  int reads;
  @Nullable WriteRequest written;
  @Nullable ReadRequest read;
  @Nullable LeaseRequest lease;
  @Nullable MemberRequest memberRequest;
  Outcome<MemberResult> memberOutcome = Outcome.refused(Refusal.noLeader());
  Outcome<MemberList> memberList = Outcome.refused(Refusal.noLeader());
  final List<Consumer<@Nullable Refusal>> suspensionListeners = new ArrayList<>();

  private final List<BooleanSupplier> listeners = new ArrayList<>();

  @Override
  public void write(WriteRequest request, Consumer<Outcome<Written>> answer) {
    written = request;
    writes++;
    give(() -> {
      answer.accept(log == null ? writeOutcome : log.write(request));
      changed();
    });
  }

  @Override
  public void read(ReadRequest request, Consumer<Outcome<Long>> answer) {
    read = request;
    reads++;
    give(() -> answer.accept(log == null ? readAnswer : log.read(request)));
  }

  private void give(Runnable answer) {
    if (held == null) {
      answer.run();
    } else {
      held.add(answer);
    }
  }

  @Override
  public void transfer(TransferRequest request, Consumer<Outcome<NodeId>> answer) {
    answer.accept(transferOutcome);
  }

  @Override
  public void stateHash(HashRequest request, Consumer<Outcome<HashAnswer>> answer) {
    answer.accept(hashAnswer);
  }

  @Override
  public void snapshot(SnapshotRequest request, Consumer<Outcome<SnapshotFile>> answer) {
    answer.accept(snapshotOutcome);
  }

  @Override
  public void finishUpgrade(Consumer<Outcome<String>> answer) {
    answer.accept(Outcome.of(""));
  }

  @Override
  public void readLog(
      long afterIndex, long throughIndex, Consumer<Outcome<AppliedEntries>> answer) {
    give(() ->
        answer.accept(
            log == null
                ? Outcome.refused(Refusal.noLeader())
                : log.page(afterIndex, throughIndex)));
  }

  @Override
  public void backup(SnapshotRequest request, Consumer<Outcome<Backup>> answer) {
    answer.accept(backupOutcome);
  }

  @Override
  public void changeMembers(MemberRequest request, Consumer<Outcome<MemberResult>> answer) {
    memberRequest = request;
    answer.accept(memberOutcome);
  }

  @Override
  public void listMembers(long deadlineNanos, Consumer<Outcome<MemberList>> answer) {
    answer.accept(memberList);
  }

  @Override
  public void onSuspension(Consumer<@Nullable Refusal> listener) {
    suspensionListeners.add(listener);
  }

  @Override
  public void onContact(Consumer<Contact> listener) {
    contactListeners.add(listener);
  }

  void loseContact() {
    report(Contact.LOST);
  }

  void report(Contact contact) {
    contactListeners.forEach(listener -> listener.accept(contact));
  }

  @Override
  public boolean hasLostValues() {
    return hasLostValues;
  }

  /** Reports that the node was removed or, with null, that it serves again. */
  void suspend(@Nullable Refusal refusal) {
    suspensionListeners.forEach(listener -> listener.accept(refusal));
  }

  @Override
  public void status(Consumer<NodeStatus> answer) {
    throw new UnsupportedOperationException("not scripted");
  }

  @Override
  public void lease(LeaseRequest request, Consumer<Outcome<LeaseRequest.LeaseTime>> answer) {
    lease = request;
    leaseHandler.accept(answer);
  }

  @Override
  public void onChange(BooleanSupplier task) {
    listeners.add(task);
  }

  /** Tells the listeners that the state has changed, until they have nothing more to do. */
  void changed() {
    boolean more = true;
    while (more) {
      more = false;
      for (BooleanSupplier listener : listeners) {
        more |= listener.getAsBoolean();
      }
    }
  }

  @Override
  public void whenTurnEnds(Runnable task) {
    if (turn != null) {
      turn.add(task);
      return;
    }
    ends.add(task);
    if (!ending) {
      ending = true;
      for (Runnable next = ends.poll(); next != null; next = ends.poll()) {
        next.run();
      }
      ending = false;
    }
  }

  @Override
  public NodeHeader header() {
    if (faulty) {
      throw new IllegalStateException("a fault for this test");
    }
    return new NodeHeader(
        new ClusterId(1, 2), new NodeId(2), 5, 812, leader, configurationIndex, leaderAddress);
  }

  @Override
  public long nowNanos() {
    return nowNanos;
  }
}
