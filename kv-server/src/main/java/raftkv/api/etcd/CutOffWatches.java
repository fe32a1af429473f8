package raftkv.api.etcd;

import io.grpc.Metadata;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.api.ApiServer;
import raftkv.api.CredentialsReader;
import raftkv.api.GuardedCall;
import raftkv.api.LeaderGuard;
import raftkv.node.contract.Requests.Contact;
import raftkv.ports.EventLoop;

/**
 * Moves the watches of etcd's Go client off a node that is cut off (ADR 118). Go's mutex waits with
 * a watch that requires no leader, and renews its lease through another node, so it would block the
 * lock's queue indefinitely.
 *
 * <p>The node cannot tell whether the others have a quorum. So it accepts new streams, and
 * periodically ends only those that would also survive that during an outage of the whole cluster:
 *
 * <pre>
 *   a stream stays if it                      because
 *   is not Go's                               old versions of jetcd never resume a watch
 *   has a token                               Go logs in for each stream, which needs a quorum
 *   has a watch from before the history       that watch might not resume
 * </pre>
 *
 * <p>Owned by the loop.
 */
final class CutOffWatches {
  /** Only Go's client sends it. */
  private static final Metadata.Key<String> API_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

  private static final long INTERVAL_NANOS = 15_000_000_000L;
  private static final int STREAMS_PER_TURN = 256;

  private final EventLoop loop;
  private final Set<WatchStream> movable = new LinkedHashSet<>();
  private EventLoop.@Nullable Timer next;

  /** With {@code --shed-without-leader} the port closes instead. */
  CutOffWatches(ApiServer.Node node) {
    this.loop = node.loop();
    if (!node.shedsWithoutLeader()) {
      node.requests().onContact(this::onContact);
    }
  }

  /**
   * Called while the stream's handler starts. {@link LeaderGuard} ends those that need a leader.
   */
  void addIfMovable(WatchStream stream, Metadata headers) {
    if (headers.containsKey(API_VERSION)
        && !LeaderGuard.requiresLeader(headers)
        && CredentialsReader.token(headers).isEmpty()
        && !GuardedCall.current().isJson()) {
      movable.add(stream);
    }
  }

  void remove(WatchStream stream) {
    movable.remove(stream);
  }

  private void onContact(Contact contact) {
    if (next != null) {
      next.cancel();
    }
    next = contact == Contact.PRESENT ? null : scheduleRound();
  }

  private EventLoop.Timer scheduleRound() {
    return loop.schedule(() -> moveBatch(List.copyOf(movable).iterator()), INTERVAL_NANOS);
  }

  private void moveBatch(Iterator<WatchStream> streams) {
    for (int i = 0; i < STREAMS_PER_TURN && streams.hasNext(); i++) {
      WatchStream stream = streams.next();
      if (stream.canResume()) {
        stream.sendAway("this node is cut off: use another one");
      }
    }
    next = streams.hasNext() ? loop.schedule(() -> moveBatch(streams), 0) : scheduleRound();
  }
}
