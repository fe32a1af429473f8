package raftkv.node;

import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.node.auth.TokenSharing;
import raftkv.node.leases.LeaseRouter;
import raftkv.node.members.Members;
import raftkv.node.requests.RequestRouters;
import raftkv.node.snapshots.Snapshots;
import raftkv.node.turn.Inbox;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/** Puts messages and requests from other nodes into the inbox. */
final class PeerReceiver implements Transport.Receiver {
  private static final int QUESTION_BYTES = 64;

  private final Inbox inbox;
  private final RequestRouters routers;
  private final LeaseRouter leases;
  private final Snapshots snapshots;
  private final Members members;
  private final TokenSharing tokens;
  private final CommitAnnouncer announcer;

  PeerReceiver(Inbox inbox, Handlers handlers, TokenSharing tokens, CommitAnnouncer announcer) {
    this.inbox = inbox;
    this.routers = handlers.routers();
    this.leases = handlers.leases();
    this.snapshots = handlers.snapshots();
    this.members = handlers.members();
    this.tokens = tokens;
    this.announcer = announcer;
  }

  @Override
  public void received(NodeId from, PeerMessage message, int sizeBytes) {
    // Lease messages queue with client requests, so that a burst cannot crowd out Raft's messages.
    // If that queue is full they are dropped, and the follower repeats its request.
    if (message instanceof PeerMessage.LeaseAsked asked) {
      inbox.offerRequest(sizeBytes, () -> leases.onAsked(from, asked));
    } else if (message instanceof PeerMessage.LeaseAnswer answer) {
      inbox.offerRequest(sizeBytes, () -> leases.onAnswer(from, answer));
    } else {
      inbox.fromPeer(from, message, sizeBytes);
    }
  }

  @Override
  public void arriving(NodeId from) {
    inbox.arriving(from);
  }

  @Override
  public void linkLost(NodeId peer) {
    inbox.linkLost(peer);
  }

  @Override
  public void linkEstablished(NodeId peer) {
    tokens.onLinkEstablished(peer);
    leases.onLinkEstablished(peer);
    snapshots.deletes.sendTo(peer);
    inbox.wake();
  }

  @Override
  public void snapshotOffered(
      NodeId from, long term, SnapshotFile file, Consumer<SnapshotAnswer> answer) {
    snapshots.offered(from, term, file, answer);
  }

  @Override
  public void forwarded(
      NodeId from, Transport.ForwardRequest request, Consumer<Outcome<Written>> answer) {
    announcer.onForwarded();
    int size = request.command().length();
    inbox.submit(size, answer, () -> routers.writes.beginForwarded(request, answer));
  }

  @Override
  public void logAsked(NodeId from, LogQuestion question, Consumer<LogPage> answer) {
    if (!inbox.offerRequest(QUESTION_BYTES, () -> snapshots.pages.answer(from, question, answer))) {
      answer.accept(new LogPage.Unanswered("is overloaded"));
    }
  }

  @Override
  public void joinRequested(NodeId from, Bytes request, Consumer<Outcome<Bytes>> answer) {
    inbox.submit(request.length(), answer, () -> members.onJoin(from, request, answer));
  }

  @Override
  public void memberRequested(NodeId from, Bytes request, Consumer<Outcome<Bytes>> answer) {
    inbox.submit(request.length(), answer, () -> members.onForwarded(from, request, answer));
  }

  /** Dropped if the queue is full; the peer repeats it at the next attempt to connect. */
  @Override
  public void removedAt(NodeId from, long index) {
    inbox.offerRequest(QUESTION_BYTES, () -> members.onRemovalReported(index));
  }

  /** Bypasses the queue: it must take effect before this node forms a second cluster. */
  @Override
  public void formedClusterSeen(NodeId from, ClusterId clusterId) {
    inbox.onLoop(() -> members.onClusterSeen(from));
  }

  @Override
  public void refusedAsCopy(String reason) {
    inbox.onLoop(() -> members.onRefusedAsCopy(reason));
  }
}
