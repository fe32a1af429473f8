package raftkv.simulation.client;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.Bytes;
import raftkv.service.watch.ClientWatch;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.history.Call;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.Principal;
import raftkv.state.model.RequestIdentity;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Selection;

/**
 * A user whose rights change at any time. It repeats writes long after their answers, keeps stale
 * tokens for a while, and replays the requests of other users.
 */
final class UserClient {
  private static final long TIMEOUT_NANOS = 2 * Timeline.SECOND;
  private static final List<String> DENIALS = List.of("PERMISSION_DENIED", "UNAUTHENTICATED");

  private final String name;
  private final Users users;
  private final UserCommands commands;
  private final ClientNetwork network;

  private Principal caller = Principal.ANONYMOUS;
  private long sessionStart;
  private long requests;
  private NodeWatches.@Nullable Stream stream;

  UserClient(String name, Users users) {
    this.name = name;
    this.users = users;
    this.commands = users.commands;
    this.network = users.shared.network();
  }

  void act() {
    switch (commands.draw(0, 9)) {
      case 0 -> logIn();
      case 1 -> replay();
      case 2, 3 -> read();
      case 4 -> sendOnce(CommandCodec.encode(commands.command(null, name + "." + ++requests)));
      default -> write();
    }
  }

  private void logIn() {
    int draw = commands.draw(0, 19);
    Principal token = Principal.ofToken(name, users.access.passwordIndex(name));
    caller = draw == 0 ? Principal.ANONYMOUS : draw < 8 ? Principal.ofCertificate(name) : token;
  }

  private void replay() {
    Bytes command = users.anyAnswered();
    if (command != null) {
      sendOnce(command);
    }
  }

  /** Only the checks at apply judge such a write. */
  private void sendOnce(Bytes command) {
    network.write(caller, users.anyEndpoint(), command, TIMEOUT_NANOS, reply -> {});
  }

  private void write() {
    RequestIdentity identity =
        RequestIdentity.of(name + "@" + sessionStart, ++requests).withSessionStart(sessionStart);
    Bytes command = CommandCodec.encode(commands.command(identity, name + "." + requests));
    Write write =
        new Write(
            command,
            new AnswerChecker.Named(identity.clientId(), identity.seqNum()),
            new AnswerChecker.SentRequest(
                0,
                name + " " + requests,
                new Call.Get(),
                users.shared.timeline().nowNanos(),
                users.shared.answers().knownIndex()));
    send(write);
    if (commands.draw(0, 1) == 0) {
      users.after(commands.draw(0, 1_500), () -> send(write));
    }
  }

  private record Write(Bytes command, AnswerChecker.Named name, AnswerChecker.SentRequest asked) {}

  private void send(Write write) {
    network.write(
        caller, users.anyEndpoint(), write.command, TIMEOUT_NANOS, reply -> onReply(write, reply));
  }

  private void onReply(Write write, Reply reply) {
    AnswerChecker answers = users.shared.answers();
    switch (reply) {
      case Reply.Answered answer -> {
        answers.applied(write.asked, (KvAnswer.Result) answer.result(), write.name);
        users.remember(write.command);
      }
      case Reply.Failed(_, var failure) when failure.reason().equals("SESSION_EXPIRED") ->
          sessionStart = Math.max(sessionStart, failure.index());
      case Reply.Failed(_, var failure) -> {
        if (DENIALS.contains(failure.reason()) && failure.outcome() == Outcome.NOT_APPLIED) {
          // This has to hold for all copies, earlier and later ones (safety rules 14.3, 14.4).
          answers.refused(write.asked, write.name, write.command);
        }
      }
    }
  }

  private void read() {
    Principal reader = caller;
    KeyRange range = commands.range();
    boolean stale = commands.draw(0, 1) == 0;
    long known = stale ? 0 : users.shared.answers().knownIndex();
    network.readRange(
        reader,
        users.anyEndpoint(),
        stale ? new ReadRequest.Stale(0, 0) : new ReadRequest.Linearizable(),
        range,
        reply -> {
          if (reply instanceof Reply.Answered answer) {
            judge(answer.index(), () -> users.access.delivered(reader, range, answer.index()));
          } else if (reply instanceof Reply.Failed(_, var why) && DENIALS.contains(why.reason())) {
            users.access.refused(reader, range, known);
          }
        });
  }

  /** A replica with damaged memory may be ahead of the model. */
  private void judge(long index, Runnable check) {
    if (index <= users.committed.lastIndex()) {
      check.run();
    }
  }

  /** Closes the watch, and opens another at any node. It may begin in the past. */
  void watchAgain() {
    if (stream != null) {
      stream.close();
      stream = null;
    }
    NodeWatches node = users.servers.any();
    if (node != null) {
      NodeWatches.Stream opened =
          node.new Stream(caller, users.committed.reference(), () -> 0, () -> {});
      KeyRange range = commands.range();
      long from = Math.max(0, commands.draw(0, 1) * (users.committed.lastIndex() - 100));
      opened.create(
          new ClientWatch.Request(Selection.of(range), from, false),
          new Events(caller, range, node, opened));
      stream = opened;
    }
  }

  /** Runs on the node, and checks each message against the state from which it is sent. */
  private final class Events implements ClientWatch.Receiver {
    private final Principal watcher;
    private final KeyRange range;
    private final NodeWatches node;
    private final NodeWatches.Stream via;
    private boolean inRevision;

    Events(Principal watcher, KeyRange range, NodeWatches node, NodeWatches.Stream via) {
      this.watcher = watcher;
      this.range = range;
      this.node = node;
      this.via = via;
    }

    @Override
    public void events(Batch batch) {
      // The rest of a revision was permitted with its first part.
      if (!inRevision) {
        long index = node.appliedIndex();
        judge(index, () -> users.access.delivered(watcher, range, index));
      }
      inRevision = batch.more();
      acknowledge();
    }

    @Override
    public void undeliverable(Refusal refusal) {
      if (refusal.reason() == Refusal.Reason.PERMISSION_DENIED) {
        users.shared.eventCounts().count(EventCounts.Kind.WATCH_REVOKED);
      }
      acknowledge();
    }

    @Override
    public void refused(Refusal denial) {
      acknowledge();
    }

    @Override
    public void started(long from, boolean available) {
      acknowledge();
    }

    @Override
    public void progress(long through) {
      acknowledge();
    }

    @Override
    public void compacted(long oldest) {
      acknowledge();
    }

    /** Releases the memory of the message. */
    private void acknowledge() {
      via.send(0, () -> {});
    }
  }
}
