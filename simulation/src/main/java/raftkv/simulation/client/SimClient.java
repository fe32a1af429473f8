package raftkv.simulation.client;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Attempts;
import raftkv.client.session.LeaderMap;
import raftkv.client.session.Questions;
import raftkv.client.session.RequestKind;
import raftkv.client.session.RetryPolicy;
import raftkv.client.session.Sighting;
import raftkv.raft.Bytes;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.Trace;
import raftkv.simulation.trace.TraceEvent;
import raftkv.values.ValueHandle;

/** A client that sends random requests until it is stopped. */
public final class SimClient {
  private static final int KEPT_COMMANDS = 64;

  private final int number;
  private final Dependencies shared;
  private final ClientBehavior behavior;
  private final LeaderMap leaders;
  private final Questions questions = new Questions(RetryPolicy.DEFAULT);
  private final ClientSessions sessions;
  private final List<PendingRequest> pending = new ArrayList<>();
  private final List<Bytes> oldCommands = new ArrayList<>();
  private final ClientWrites writes;
  private final ClientReads reads;
  private final ClientTransactions transactions;
  private long requests;
  private boolean opening;
  private boolean stopped;

  /** What all clients share. */
  public record Dependencies(
      Timeline timeline,
      RandomGenerator random,
      ClientNetwork network,
      AnswerChecker answers,
      EventCounts eventCounts,
      Trace trace) {}

  /** A client that sends nothing yet. */
  public SimClient(int number, Dependencies shared, ClientBehavior behavior) {
    this.number = number;
    this.shared = shared;
    this.behavior = behavior;
    List<String> endpoints = new ArrayList<>();
    for (int i = 1; i <= shared.network.count(); i++) {
      endpoints.add(ClientNetwork.address(i));
    }
    this.leaders = new LeaderMap(endpoints);
    this.sessions = new ClientSessions(number, behavior.style());
    this.writes = new ClientWrites(this);
    this.reads = new ClientReads(this);
    this.transactions = new ClientTransactions(this);
  }

  /** Begins to send requests. */
  public void start() {
    shared.timeline.after(draw(0, behavior.thinkNanos()), this::next);
  }

  /** Sends no new requests from now on. */
  public void stop() {
    stopped = true;
  }

  private void next() {
    if (stopped) {
      return;
    }
    shared.timeline.after(
        draw(behavior.thinkNanos() / 2, behavior.thinkNanos() * 3 / 2), this::next);
    maybeResendOldRequest();
    if (pending.size() >= behavior.maxOpen()) {
      return;
    }
    if (behavior.transactionRate() > 0 && draw(1, 100) <= behavior.transactionRate()) {
      transactions.begin();
    } else if (!sessions.isOpen()) {
      openSession();
    } else if (draw(1, 100) <= 60 && sessions.hasRoom()) {
      writes.begin();
    } else {
      reads.begin();
    }
  }

  /** Sometimes sends an old request again, which must not take effect again. */
  private void maybeResendOldRequest() {
    if (!oldCommands.isEmpty() && draw(1, 1_000) <= behavior.resendRate()) {
      Bytes command = oldCommands.get((int) draw(0, oldCommands.size() - 1));
      shared.eventCounts.count(EventCounts.Kind.ZOMBIE_COPY);
      sendCopy(command, anyEndpoint());
    }
  }

  /** Sends a copy of a write and ignores its result. */
  void sendCopy(Bytes command, int endpoint) {
    shared.network.write(
        endpoint, command, behavior.timeoutNanos(), reply -> learn(endpoint, reply.sighting()));
  }

  /** Whether a write can begin now. Opens the first session if there is none. */
  boolean isReadyToWrite() {
    if (!sessions.isOpen()) {
      openSession();
    }
    return sessions.isOpen() && sessions.hasRoom();
  }

  /** Opens the first session at the applied index of some node (safety rule 4.4). */
  private void openSession() {
    if (opening) {
      return;
    }
    opening = true;
    int endpoint = anyEndpoint();
    shared.network.status(
        endpoint,
        behavior.timeoutNanos(),
        reply -> {
          opening = false;
          learn(endpoint, reply.sighting());
          if (reply instanceof Reply.Answered answer && !sessions.isOpen()) {
            sessions.open(answer.index());
          }
        });
  }

  // Used by requests.

  PendingRequest launch(
      RequestKind kind, PendingRequest.Sender sender, PendingRequest.Completion completion) {
    long deadline = shared.timeline.nowNanos() + behavior.timeoutNanos();
    Attempts attempts = new Attempts(kind, RetryPolicy.DEFAULT, leaders, shared.random, deadline);
    PendingRequest pendingRequest = new PendingRequest(this, attempts, sender, completion);
    pending.add(pendingRequest);
    return pendingRequest;
  }

  void ended(PendingRequest pendingRequest) {
    pending.remove(pendingRequest);
  }

  void learn(int endpoint, @Nullable Sighting sighting) {
    if (sighting != null && leaders.learn(endpoint, sighting)) {
      for (PendingRequest pendingRequest : List.copyOf(pending)) {
        shared.timeline.after(0, pendingRequest::onNews);
      }
    }
  }

  /** Asks an endpoint for the leader, unless the client has asked recently. */
  void ask(int endpoint) {
    if (questions.mayAsk(shared.timeline.nowNanos())) {
      shared.network.status(endpoint, Timeline.SECOND, reply -> learn(endpoint, reply.sighting()));
    }
  }

  /** Keeps a request that has ended, to send it again later. */
  void remember(Bytes command) {
    if (oldCommands.size() < KEPT_COMMANDS) {
      oldCommands.add(command);
    } else {
      oldCommands.set((int) draw(0, KEPT_COMMANDS - 1), command);
    }
  }

  long nextRequest() {
    return ++requests;
  }

  /** Pads a share of the values, often to exactly the smallest size that is kept on disk. */
  String maybeLarge(String value) {
    if (behavior.largeRate() == 0 || draw(1, 100) > behavior.largeRate()) {
      return value;
    }
    int length = ValueHandle.MIN_BYTES + (int) (draw(0, 1) * draw(-1, 200));
    return value + " ".repeat(Math.max(0, length - value.length()));
  }

  String drawKey() {
    long epoch = shared.timeline.nowNanos() / behavior.epochNanos();
    return "k" + epoch + "." + draw(1, behavior.keys());
  }

  long draw(long from, long to) {
    return Xoshiro256.between(shared.random, from, to);
  }

  int anyEndpoint() {
    return (int) draw(0, shared.network.count() - 1);
  }

  AnswerChecker.SentRequest asked(String key, raftkv.simulation.history.Call call) {
    return new AnswerChecker.SentRequest(
        number, key, call, shared.timeline.nowNanos(), shared.answers.knownIndex());
  }

  void traced(TraceEvent kind, long first, long second, long third) {
    shared.trace.add(kind, number, first, second, third);
  }

  int number() {
    return number;
  }

  Timeline timeline() {
    return shared.timeline;
  }

  Dependencies shared() {
    return shared;
  }

  ClientBehavior behavior() {
    return behavior;
  }

  ClientSessions sessions() {
    return sessions;
  }
}
