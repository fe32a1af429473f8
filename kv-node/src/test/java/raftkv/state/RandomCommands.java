package raftkv.state;

import static raftkv.state.TestLog.bytes;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import raftkv.raft.Admission;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.state.model.Cancel;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;

/** Random commands of several clients, with retries of any earlier command, windows and cancels. */
final class RandomCommands {
  private final Random random;
  private final List<KvCommand> sent = new ArrayList<>();

  RandomCommands(Random random) {
    this.random = random;
  }

  /** Returns a new command or an earlier one. */
  KvCommand next(TestLog log) {
    if (!sent.isEmpty() && random.nextInt(3) == 0) {
      return sent.get(random.nextInt(sent.size()));
    }
    KvCommand command = command(log);
    sent.add(command);
    return command;
  }

  /** Admits a member with a new incarnation. */
  void admit(TestLog log) {
    Incarnation incarnation = new Incarnation(random.nextLong(), 1);
    NodeId node = new NodeId(1 + random.nextInt(3));
    log.append(EntryKind.ADMIT, new Admission(node, incarnation).encode());
  }

  private KvCommand command(TestLog log) {
    RequestIdentity request = random.nextInt(6) == 0 ? null : identity(log);
    Bytes key = bytes("key" + random.nextInt(40));
    KvValue value = KvValue.text("value".repeat(random.nextInt(10)));
    if (log.machine.history() != null && random.nextBoolean()) {
      return new RandomTransactions(random).command(request, log);
    }
    return switch (random.nextInt(6)) {
      case 0 -> new Delete(request, key);
      case 1 -> new CompareAndSet(request, key, new Condition.Absent(), value);
      case 2 -> request == null ? new Delete(null, key, log.nextIndex() - 1) : new Cancel(request);
      default -> new Put(request, key, value);
    };
  }

  /**
   * Clients with even numbers have simple sessions, others windowed ones. Each client keeps its
   * session_start.
   */
  private RequestIdentity identity(TestLog log) {
    int generation = (int) (log.nextIndex() / 300);
    int number = random.nextInt(10);
    RequestIdentity request =
        RequestIdentity.of(
                "client" + generation + "." + number, 1 + random.nextInt(8) + log.nextIndex() / 60)
            .withSessionStart(Math.max(1, generation * 300L - 1));
    return number % 2 == 0
        ? request
        : request.withAckSeq(Math.max(0, request.seqNum() - 1 - random.nextInt(6)));
  }
}
