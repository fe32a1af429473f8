package raftkv.node;

import java.util.function.Consumer;
import raftkv.node.leases.LeaseRouter;
import raftkv.node.requests.RequestRouters;
import raftkv.node.snapshots.Snapshots;
import raftkv.node.turn.Inbox;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.Outcome;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.NodeId;

/** Puts messages and requests from other nodes into the inbox. Can be called from any thread. */
final class PeerReceiver implements Transport.Receiver {
  private static final int QUESTION_BYTES = 64;

  private final Inbox inbox;
  private final RequestRouters routers;
  private final LeaseRouter leases;
  private final Snapshots snapshots;

  PeerReceiver(Inbox inbox, RequestRouters routers, LeaseRouter leases, Snapshots snapshots) {
    this.inbox = inbox;
    this.routers = routers;
    this.leases = leases;
    this.snapshots = snapshots;
  }

  @Override
  public void received(NodeId from, PeerMessage message, int sizeBytes) {
    // Lease messages queue with client requests, so that a burst cannot crowd out Raft's messages.
    // If that queue is full they are dropped, and the follower repeats its request.
    if (message instanceof PeerMessage.LeaseAsked asked) {
      inbox.offerRequest(sizeBytes, () -> leases.onAsked(from, asked));
    } else if (message instanceof PeerMessage.LeaseAnswer answer) {
      inbox.offerRequest(sizeBytes, () -> leases.onAnswer(answer));
    } else {
      inbox.fromPeer(from, message, sizeBytes);
    }
  }

  @Override
  public void linkLost(NodeId peer) {
    inbox.linkLost(peer);
  }

  @Override
  public void linkEstablished(NodeId peer) {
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
    int size = request.command().length();
    inbox.submit(size, answer, () -> routers.writes.beginForwarded(request, answer));
  }

  @Override
  public void logAsked(NodeId from, LogQuestion question, Consumer<LogPage> answer) {
    if (!inbox.offerRequest(QUESTION_BYTES, () -> snapshots.pages.answer(from, question, answer))) {
      answer.accept(new LogPage.Unanswered("the queue of requests is full"));
    }
  }
}
