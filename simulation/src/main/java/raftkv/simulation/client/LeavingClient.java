package raftkv.simulation.client;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.boot.RequestLayer;
import raftkv.errors.Refusal;
import raftkv.identity.Client;
import raftkv.node.contract.WriteRequest;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.Xoshiro256;
import raftkv.service.KvService;
import raftkv.service.Responder;
import raftkv.service.auth.Credentials;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.check.CommittedLog;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violations;
import raftkv.simulation.node.ObservedRequests;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.state.KvStateMachine;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvValue;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;

/**
 * A client that sends more puts than the write window holds, and usually disconnects while some of
 * them wait. A put must never reach the committed log if its node had neither forwarded it nor
 * appended it by then. It must never take effect if it was refused as not applied.
 */
public final class LeavingClient {
  private static final String CHECKER = "dropped writes";
  private static final Bytes KEY = PlannedWrite.bytes("leaving");

  private final SimClient.Dependencies shared;
  private final RandomGenerator random;
  private final ClusterChecker checker;
  private final Violations violations;

  /** All puts, by their values. */
  private final Map<String, Write> writes = new TreeMap<>();

  private int connections;
  private long checkedIndex;

  /** A client that sends nothing yet. */
  public LeavingClient(
      SimClient.Dependencies shared,
      RandomGenerator random,
      ClusterChecker checker,
      Violations violations) {
    this.shared = shared;
    this.random = random;
    this.checker = checker;
    this.violations = violations;
  }

  /** Opens a connection to a node that serves, and sends a burst of puts. */
  public void connect(SimNode node) {
    Connection connection = new Connection(node);
    Objects.requireNonNull(node.loop()).execute(connection::send);
    if (Xoshiro256.between(random, 0, 3) > 0) {
      long stayNanos = Timeline.MICRO << Xoshiro256.between(random, 6, 19);
      shared.timeline().after(stayNanos, connection::close);
    }
  }

  /** Notes that a node forwards this command. */
  public void onForward(Bytes command) {
    Write write = writeOf(command);
    if (write != null && write.via.logAtClose == null) {
      write.forwarded = true;
    }
  }

  /** Checks the entries that were committed since the last call. */
  public void check() {
    while (checkedIndex < checker.committed().lastIndex()) {
      CommittedLog.Item item = Objects.requireNonNull(checker.committed().at(++checkedIndex));
      LogEntry entry = item.entry();
      Write write = entry.kind() == EntryKind.COMMAND ? writeOf(entry.body()) : null;
      if (write != null) {
        write.committed = new LogPosition(entry.index(), entry.term());
        write.tookEffect |= !(AnswerCodec.decode(item.answer()) instanceof KvAnswer.Refused);
        write.check();
      }
    }
  }

  private @Nullable Write writeOf(Bytes command) {
    return CommandCodec.decode(command) instanceof Put put && put.key().equals(KEY)
        ? writes.get(put.value().text())
        : null;
  }

  private void count(EventCounts.Kind kind) {
    shared.eventCounts().count(kind);
  }

  private final class Connection implements Credentials {
    private final RequestLayer layer;
    private final ObservedRequests node;
    private final Client client = new Client("leaving", ++connections);
    private final Principal caller = shared.network().defaultCaller();

    /** The node's term and last index when it learned of the disconnect; null until then. */
    private @Nullable LogPosition logAtClose;

    Connection(SimNode to) {
      this.layer = Objects.requireNonNull(to.layer());
      this.node = to.observedRequests();
    }

    void send() {
      long timeoutNanos = Timeline.MILLI << Xoshiro256.between(random, 3, 12);
      for (long left = Xoshiro256.between(random, 4, 24); left > 0; left--) {
        Write write = new Write(this, "left " + writes.size());
        writes.put(write.value, write);
        long passedOn = node.writes();
        layer
            .service()
            .write(
                new Put(null, KEY, KvValue.text(write.value)),
                WriteRequest.Routing.ANY,
                KvService.Acknowledge.COMMITTED,
                node.nowNanos() + timeoutNanos,
                write,
                answer -> answer);
        if (node.writes() == passedOn) {
          count(
              write.notApplied != null
                  ? EventCounts.Kind.WRITE_QUEUE_FULL
                  : EventCounts.Kind.WRITE_QUEUED);
        }
      }
    }

    /** The status is taken on the loop, between two turns. */
    void close() {
      node.status(
          status -> logAtClose = new LogPosition(status.raft().lastIndex(), status.raft().term()));
    }

    @Override
    public Principal principal(KvStateMachine machine) {
      return caller;
    }

    @Override
    public Client client() {
      return client;
    }
  }

  private final class Write implements Responder<KvAnswer> {
    final Connection via;
    final String value;
    final long sinceNanos = shared.timeline().nowNanos();

    /** Whether it was forwarded while its caller was there. */
    boolean forwarded;

    /** The refusal, if it says that the put was not applied. */
    @Nullable Refusal notApplied;

    @Nullable LogPosition committed;

    /** The state machine may still reject a committed put, such as one whose user was deleted. */
    boolean tookEffect;

    Write(Connection via, String value) {
      this.via = via;
      this.value = value;
    }

    void check() {
      LogPosition at = committed;
      LogPosition close = via.logAtClose;
      if (at == null) {
        return;
      }
      String put = "the put of \"" + value + "\" was committed at " + at;
      if (tookEffect && notApplied != null && checker.areAllRightSince(sinceNanos)) {
        throw violations.violated(CHECKER, put + ", but refused as not applied: " + notApplied);
      }
      if (close != null && !forwarded && !close.isAtLeastAsUpToDateAs(at)) {
        throw violations.violated(CHECKER, put + ", but its caller had left at " + close);
      }
    }

    @Override
    public boolean isAbandoned() {
      return via.logAtClose != null;
    }

    @Override
    public Credentials credentials() {
      return via;
    }

    @Override
    public void succeed(KvAnswer answer) {}

    @Override
    public void refuse(Refusal refusal) {
      notApplied = refusal.fate() == Refusal.Fate.NOT_APPLIED ? refusal : null;
      if (refusal.equals(Refusal.abandoned())) {
        count(EventCounts.Kind.WRITE_DROPPED);
      }
      check();
    }

    @Override
    public void fail(RuntimeException failure) {
      throw failure;
    }
  }
}
