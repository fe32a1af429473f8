package raftkv.simulation.client;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.NodeId;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.check.CommittedLog;
import raftkv.simulation.check.ReferenceModel;
import raftkv.simulation.findings.Violations;
import raftkv.simulation.history.Answer;
import raftkv.simulation.history.Call;
import raftkv.simulation.history.History;
import raftkv.simulation.history.LabelledValue;
import raftkv.simulation.history.LinearizabilityChecker;
import raftkv.simulation.history.Operation;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Put;

/**
 * Records the answers of all clients and checks them. Some checks are made at once: a write is in
 * the log at the index that its answer names, and an answer is not older than what any client knew
 * when the request was sent. {@link #check} checks the whole history at the end.
 */
public final class AnswerChecker {
  private static final String REAL_TIME = "real time";
  private static final String STALENESS = "staleness";
  private static final String ANSWERS = "answers are in the log";

  /** A node's clock is slow by less than one part in this many. */
  private static final long DRIFT_PARTS = 16;

  private static final long MAX_STEPS = 2_000_000;

  private final Timeline timeline;
  private final Violations violations;
  private final ClusterChecker checker;
  private final History history = new History();
  private final TreeMap<String, String> lastSeen = new TreeMap<>();
  private final TreeMap<String, Stored> lastStored = new TreeMap<>();

  /**
   * Writes that were reported as never applied, by request name, or by command if they have none.
   */
  private final Map<Named, SentRequest> refusedNames = new LinkedHashMap<>();

  private final Map<Bytes, SentRequest> refusedCommands = new LinkedHashMap<>();

  /** Writes of unknown outcome whose value other writes store as well. */
  private final Map<Named, SentRequest> undecided = new LinkedHashMap<>();

  private long acknowledgedIndex;
  private long completed;
  private long unknown;

  /** A checker without any answers yet. */
  public AnswerChecker(Timeline timeline, Violations violations, ClusterChecker checker) {
    this.timeline = timeline;
    this.violations = violations;
    this.checker = checker;
  }

  /** Number of operations with a known outcome. */
  public long completed() {
    return completed;
  }

  /** Number of operations with an unknown outcome. */
  public long unknown() {
    return unknown;
  }

  /** The highest index of any answer. */
  long acknowledgedIndex() {
    return acknowledgedIndex;
  }

  /** The highest index that is known anywhere. Later requests must not see an older state. */
  long knownIndex() {
    return Math.max(acknowledgedIndex, checker.committed().lastIndex());
  }

  /** The value that a client stored last under the key, with its index, or null. */
  @Nullable Stored lastStored(String key) {
    return lastStored.get(key);
  }

  /** A recent value of the key, or null. */
  @Nullable String lastSeen(String key) {
    return lastSeen.get(key);
  }

  /**
   * Checks and records the answer to a write.
   *
   * @param name the client id and number of the request, or null
   */
  void wrote(SentRequest asked, Answer answer, long index, @Nullable Named name) {
    if (index <= asked.floor()) {
      throw violations.violated(
          REAL_TIME,
          asked + " took effect at " + index + ", before an index that was already known");
    }
    if (mayBeWrong(asked) && !(asked.call instanceof Call.Put)) {
      completed++;
      unknown(asked, name);
      return;
    }
    CommittedLog.Item item = checker.committed().at(index);
    boolean known = !mayBeWrong(asked);
    if (known
        && (item == null
            || (name != null && checker.effectOf(name.clientId, name.seqNum) != index))) {
      throw violations.violated(ANSWERS, asked + " was answered as applied at " + index);
    }
    acknowledgedIndex = Math.max(acknowledgedIndex, index);
    String value = asked.call.stores();
    if (answer instanceof Answer.Stored && value != null) {
      lastStored.put(asked.key, new Stored(PlannedWrite.labelled(value, index), index));
    }
    add(asked, new PlannedWrite(asked.key, asked.call).at(index), answer);
  }

  /** Checks and counts the answer to a command that is not part of the history of a key. */
  void applied(SentRequest asked, KvAnswer.Result result, @Nullable Named name) {
    completed++;
    if (mayBeWrong(asked)) {
      return;
    }
    long index = result.index();
    if (index <= asked.floor()) {
      throw violations.violated(REAL_TIME, asked + " took effect at " + index);
    }
    CommittedLog.Item item = checker.committed().at(index);
    boolean known =
        item != null
            && isSame(checker.committed().reference().resultOf(item), AnswerCodec.encode(result));
    if (!known || (name != null && checker.effectOf(name.clientId, name.seqNum) != index)) {
      throw violations.violated(ANSWERS, asked + " was answered by " + result);
    }
    acknowledgedIndex = Math.max(acknowledgedIndex, index);
  }

  /** Whether the answers are equal except that one of them may be that to a duplicate. */
  private static boolean isSame(Bytes first, Bytes told) {
    return AnswerCodec.deduplicated(first.toByteArray())
        .equals(AnswerCodec.deduplicated(told.toByteArray()));
  }

  /** Checks what a read saw, unless it may come from a replica whose memory was damaged. */
  void saw(SentRequest asked, Consumer<ReferenceModel> check) {
    if (!mayBeWrong(asked)) {
      check.accept(checker.committed().reference());
    }
  }

  /** Checks the entry that a read, stale or not, saw in the state at that index. */
  void saw(SentRequest asked, @Nullable KvEntry entry, long index) {
    if (!mayBeWrong(asked)) {
      checker.committed().seen(PlannedWrite.bytes(asked.key), entry, index);
    }
  }

  /** Checks and records the value that a linearizable read saw in the state at that index. */
  void read(SentRequest asked, @Nullable String value, long index) {
    readAnswered(asked, index);
    if (mayBeWrong(asked)) {
      completed++;
    } else {
      add(asked, asked.call, new Answer.Read(value));
    }
  }

  /** Whether the answer may come from a replica whose memory was damaged. */
  private boolean mayBeWrong(SentRequest asked) {
    return !checker.areAllRightSince(asked.sinceNanos);
  }

  /** Checks that a linearizable read was answered from a state that is not too old. */
  void readAnswered(SentRequest asked, long index) {
    readAnswered(asked, asked.floor(), index);
  }

  /** Likewise; {@code known} is the highest index that was known when the read was sent. */
  void readAnswered(Object what, long known, long index) {
    if (index < known) {
      throw violations.violated(
          REAL_TIME, what + " saw the state at " + index + ", but " + known + " was already known");
    }
    acknowledgedIndex = Math.max(acknowledgedIndex, index);
  }

  /** Checks that a stale read was answered from a state that the node may show. */
  void staleReadAnswered(NodeId node, long index, long minIndex) {
    if (index < checker.committed().knownAtStart(node)) {
      throw violations.violated(
          STALENESS,
          "node "
              + node
              + " answered a stale read from "
              + index
              + ", but knew "
              + checker.committed().knownAtStart(node)
              + " at its start");
    }
    long whole = checker.committedWhenNew(node);
    if (index < whole) {
      throw violations.violated(
          STALENESS,
          ("node " + node + " answered a stale read from " + index)
              + (", but " + whole + " was committed when its data was new"));
    }
    if (index < minIndex) {
      throw violations.violated(
          STALENESS, "a stale read saw " + index + ", but requested was at least " + minIndex);
    }
  }

  /** Checks a read's bound on staleness against real time, with a tolerance for clock drift. */
  void boundedReadAnswered(SentRequest asked, long index, long boundNanos) {
    CommittedLog.Item missed = checker.committed().at(index + 1);
    long ageNanos = missed == null ? 0 : asked.sinceNanos - missed.sinceNanos();
    if (ageNanos > boundNanos + boundNanos / DRIFT_PARTS) {
      throw violations.violated(
          STALENESS,
          ("a read with a bound of "
                  + boundNanos / Timeline.MILLI
                  + " ms missed entry "
                  + (index + 1))
              + (", which was committed " + ageNanos / Timeline.MILLI + " ms before it was sent"));
    }
  }

  private void add(SentRequest asked, Call call, Answer answer) {
    completed++;
    history.add(
        asked.key,
        new Operation(asked.client, call, answer, asked.sinceNanos, timeline.nowNanos()));
    note(asked.key, call, answer);
  }

  private void note(String key, Call call, Answer answer) {
    if (answer instanceof Answer.Read read) {
      seen(key, read.value());
    } else if (answer instanceof Answer.Refused refused) {
      seen(key, refused.current());
    } else if (call instanceof Call.Put put) {
      seen(key, put.value());
    } else if (call instanceof Call.CompareAndSet swap) {
      seen(key, swap.value());
    } else {
      seen(key, null);
    }
  }

  private void seen(String key, @Nullable String value) {
    if (value == null) {
      lastSeen.remove(key);
    } else {
      lastSeen.put(key, LabelledValue.valueOf(value));
    }
  }

  /** Counts an answered operation that is not part of the history of a key. */
  void done() {
    completed++;
  }

  /** Records a write of unknown outcome. */
  void unknown(SentRequest asked, @Nullable Named name) {
    unknown++;
    if (name != null && new PlannedWrite(asked.key, asked.call).isShared()) {
      decideByLog(asked, name);
    } else {
      history.add(asked.key, Operation.unknown(asked.client, asked.call, asked.sinceNanos));
    }
  }

  /** Records a write that enters the history only if the log shows that it took effect. */
  void decideByLog(SentRequest asked, Named name) {
    undecided.put(name, asked);
  }

  /**
   * Looks up in the log which of the undecided writes took effect, and adds them to the history.
   */
  private void decide() {
    undecided.forEach((name, asked) -> {
      long index = checker.effectOf(name.clientId, name.seqNum);
      if (index > 0) {
        Call call = new PlannedWrite(asked.key, asked.call).at(index);
        history.add(asked.key, Operation.unknown(asked.client, call, asked.sinceNanos));
      }
    });
  }

  /** Records a write that was reported as never applied; {@link #check} looks it up in the log. */
  void refused(SentRequest asked, @Nullable Named name, Bytes command) {
    if (mayBeWrong(asked)) {
      unknown(asked, name);
    } else if (name != null) {
      refusedNames.put(name, asked);
    } else if (asked.call.stores() != null) {
      refusedCommands.put(command, asked);
    }
  }

  private void checkRefused() {
    refusedNames.forEach(
        (name, asked) -> checkRefused(asked, checker.effectOf(name.clientId, name.seqNum)));
    Set<Bytes> puts = new HashSet<>();
    for (long index = 1; index <= checker.committed().lastIndex(); index++) {
      CommittedLog.Item item = checker.committed().at(index);
      if (item != null
          && item.entry().kind() == EntryKind.COMMAND
          && !(AnswerCodec.decode(item.answer()) instanceof KvAnswer.Rejected)) {
        KvCommand command = CommandCodec.decode(item.entry().body());
        // Encoded again without the mark that a forwarder adds (safety rule 3.5).
        Bytes sent = CommandCodec.encode(command);
        SentRequest asked = refusedCommands.get(sent);
        if (asked != null) {
          checkRefused(asked, index);
        }
        if (isSentOnce(command) && !puts.add(sent)) {
          String text = ((Put) command).value().text();
          throw violations.violated(
              ANSWERS, "the put of " + text + " was applied twice, again at " + index);
        }
      }
    }
  }

  /** Whether this write without an identity is the only one with its value. */
  private static boolean isSentOnce(KvCommand command) {
    return command instanceof Put put
        && put.identity() == null
        && !String.valueOf(put.value().text()).equals(WriteProbe.VALUE);
  }

  private void checkRefused(SentRequest asked, long index) {
    if (index != 0) {
      throw violations.violated(
          ANSWERS, asked + " was reported as never applied, but was applied at " + index);
    }
  }

  /** Checks the whole history; called once, at the end. */
  public void check() {
    checkRefused();
    decide();
    History.Report report = history.check(new LinearizabilityChecker(MAX_STEPS));
    List<String> failures = new ArrayList<>(report.failures());
    if (!failures.isEmpty()) {
      throw violations.violated("linearizability", failures.get(0));
    }
  }

  /** A value that was stored at that index. */
  record Stored(String value, long index) {}

  /**
   * A request that was sent.
   *
   * @param floor the highest index that was known anywhere at that time
   */
  record SentRequest(int client, String key, Call call, long sinceNanos, long floor) {}

  /** The client id and number of a request. */
  record Named(Bytes clientId, long seqNum) {
    static Named of(String clientId, long seqNum) {
      return new Named(PlannedWrite.bytes(clientId), seqNum);
    }
  }
}
