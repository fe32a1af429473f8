package raftkv.ports;

import java.net.SocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.identity.ClientConnection;

/**
 * Limits the number of connected clients, so that enough file descriptors are left for the node's
 * files and for the other members, and the number of their calls. Called on the loop.
 */
public interface ConnectionLimit {
  /** Determines which limit a call counts against. */
  enum CallKind {
    /** Ends as soon as the node can respond. */
    SHORT,
    /** May stay open indefinitely, such as a backup or a stream of health reports. */
    LONG_LIVED,
    /** A long-lived call that waits for changes: a watch or a lock waiter. It needs free heap. */
    WAITING,
    /** A stream of short requests: keep-alives or a pipeline. Watches cannot crowd it out. */
    SESSION,
    /** From another member; bounded by the peer protocol instead. */
    MEMBER
  }

  /**
   * Why a call is refused.
   *
   * @param limit describes the limit that the call exceeds
   * @param isOwn whether its connection holds a {@linkplain StreamHeap#isLargeShare large share} of
   *     that limit, so that neither waiting nor another node is likely to help
   */
  record Excess(String limit, boolean isOwn) {}

  /** The number of connected clients. */
  int clients();

  /** The connections of these clients. */
  List<ClientConnection> listClients();

  /** The connection between these addresses; null if it has closed. Thread-safe. */
  @Nullable ClientConnection clientAt(
      @Nullable SocketAddress local, @Nullable SocketAddress remote);

  /** Sets what runs whenever a connection is refused or closed because of the limit. */
  void onLimitReached(Runnable listener);

  /** The largest allowed number of clients; {@link Integer#MAX_VALUE} if there is no limit. */
  int maxClients();

  /**
   * Whether the connection between these addresses exceeds the limit. Such a connection is not
   * kept.
   */
  boolean isExceededBy(SocketAddress local, SocketAddress remote);

  /**
   * Keeps a connection that carries a backup: it is the last to be sent away, and may take one of a
   * few places above the limit.
   */
  void keepForBackup(@Nullable SocketAddress local, @Nullable SocketAddress remote);

  /** Closes the connection after the calls on it are answered. */
  void close(SocketAddress local, SocketAddress remote);

  /**
   * Counts the call that is being started, until it ends. Must be called while its headers are
   * handled.
   *
   * @param reject fails the call if its request has to be dropped before the handler has seen it;
   *     null if the client may send several requests
   * @return null if the call is admitted
   */
  @Nullable Excess admit(CallKind kind, @Nullable Runnable reject);

  /** The stream of the call that is being started; null if the transport has no sockets. */
  @Nullable StreamControl startingStream();
}
