package raftkv.net;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.AttributeKey;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.Ticker;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import raftkv.identity.CallerIdentity;
import raftkv.identity.ClientConnection;
import raftkv.net.inbound.ClientLane;
import raftkv.net.inbound.Dismissal;
import raftkv.net.inbound.InboundControl;
import raftkv.net.inbound.OnThread;
import raftkv.ports.ConnectionLimit;
import raftkv.ports.StreamControl;
import raftkv.raft.NodeId;

/**
 * The incoming connections, and the limit for clients. Members use the same port as clients, so a
 * connection above the limit is accepted on trial: it is kept only if a member's stream or snapshot
 * arrives on it, or a backup for which a place is left.
 *
 * <pre>
 *   accepted below the limit   CLIENT     becomes MEMBER with a member's first message
 *   accepted above the limit   ON_TRIAL   becomes MEMBER likewise, or CLIENT if a client has left
 *                                         or it carries a backup; closed after a second, or if
 *                                         newer ones need the place
 * </pre>
 *
 * <p>Sees each connection of both ports before the server does, so the limit is the node's. Owned
 * by the node's thread, except where a method says otherwise, and for {@link #callerOf}.
 */
@ChannelHandler.Sharable
final class Connections extends ChannelInboundHandlerAdapter
    implements ConnectionLimit, CallerIdentity.Lookup {
  /** The most connections on trial at a time; above that the oldest one is closed. */
  static final int MAX_TRIALS = 8;

  /** The connections above the limit that are kept because they have carried a backup. */
  static final int BACKUP_PLACES = 4;

  private static final long TRIAL_MILLIS = 1_000;

  private static final int MAX_DEPARTED = 1_024;
  private static final String REFUSED = "refused a connection";

  /** Marks the listener of the client port. */
  static final AttributeKey<Boolean> CLIENT_PORT = AttributeKey.valueOf("raftkv.client-port");

  private final Map<Ends, Connection> open = new ConcurrentHashMap<>();

  /** The certificates of clients that have left since {@link #takeClientCertificates}. */
  private final Set<X509Certificate> departed = new HashSet<>();

  private final ArrayDeque<Connection> trials = new ArrayDeque<>();
  private final Set<Connection> backups = new HashSet<>();
  private final RateLimitedLog warnings;
  private final @Nullable NodeTls tls;
  private final InboundControl inbound;
  private int clients;
  private long accepts;
  private @Nullable Runnable whenClientsLeft;
  private volatile Runnable onLimitReached = () -> {};

  /** Written on any thread. */
  private volatile int maxClients = Integer.MAX_VALUE;

  private volatile String advice = "";

  /**
   * Creates the object, without any connection.
   *
   * @param tls null if connections are not secured
   */
  Connections(RateLimitedLog warnings, @Nullable NodeTls tls, InboundControl inbound) {
    this.warnings = warnings;
    this.tls = tls;
    this.inbound = inbound;
  }

  private enum Role {
    CLIENT,
    ON_TRIAL,
    MEMBER
  }

  /** Both addresses of a connection, which identify it. */
  private record Ends(@Nullable SocketAddress local, @Nullable SocketAddress remote) {}

  private static final class Connection {
    final Channel channel;
    final boolean isOnClientPort;
    final ClientConnection seen;

    /** The higher it is, the sooner the connection is sent away. */
    long rank;

    volatile Role role = Role.CLIENT;

    // Set by the connection's thread.
    private volatile @Nullable CallerIdentity caller;
    private volatile @Nullable X509Certificate certificate;

    Connection(Channel channel, boolean isOnClientPort, long rank, Ticker clock) {
      this.seen =
          new ClientConnection(channel.remoteAddress(), clock.initialNanoTime() + clock.nanoTime());
      this.rank = rank;
      this.channel = channel;
      this.isOnClientPort = isOnClientPort;
    }

    boolean isMember() {
      return role == Role.MEMBER || (caller != null && caller.isProvenMember());
    }

    /** Called when data has arrived: by then it is known whether the connection uses TLS. */
    CallerIdentity caller(@Nullable NodeTls tls) {
      CallerIdentity known = caller;
      if (known == null) {
        SslHandler secured = channel.pipeline().get(SslHandler.class);
        if (tls != null && secured != null) {
          certificate = NodeTls.presentedOn(secured);
          known = tls.caller(certificate);
        } else {
          known = tls == null || tls.isOptional() ? CallerIdentity.PLAIN : CallerIdentity.GONE;
        }
        caller = known;
      }
      return known;
    }
  }

  /** The present connections of clients, of one port or both. Thread-safe. */
  List<Channel> ofClients(boolean onlyClientPort) {
    return open.values().stream()
        .filter(each -> each.role != Role.MEMBER && (each.isOnClientPort || !onlyClientPort))
        .map(each -> each.channel)
        .toList();
  }

  /** Whether a member has identified itself on this incoming connection. Thread-safe. */
  boolean isOfMember(Channel channel) {
    Connection connection = find(channel.localAddress(), channel.remoteAddress());
    return connection != null && connection.role == Role.MEMBER;
  }

  /** Runs the task once, when only members have connections. */
  void whenClientsHaveLeft(Runnable task) {
    whenClientsLeft = task;
    checkClientsLeft();
  }

  private void checkClientsLeft() {
    Runnable task = whenClientsLeft;
    if (task != null && clients == 0 && trials.isEmpty()) {
      whenClientsLeft = null;
      task.run();
    }
  }

  /** Sets the limit, and the advice that the log gives when it is reached. */
  void limitClients(int max, String howToRaise) {
    maxClients = max;
    advice = howToRaise;
  }

  /** Sends the newest clients away, so that this number remain. */
  void dismissBeyond(int kept) {
    if (clients > kept) {
      warn("closed the newest connections");
      open.values().stream()
          .filter(each -> each.role == Role.CLIENT)
          .sorted(Comparator.comparingLong(each -> each.rank))
          .skip(kept)
          .forEach(each -> Dismissal.begin(each.channel));
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel channel = (Channel) accepted;
    boolean isOnClientPort = context.channel().hasAttr(CLIENT_PORT);
    Connection connection =
        new Connection(channel, isOnClientPort, ++accepts, context.executor().ticker());
    if (tls != null) {
      tls.secure(channel, connection.isOnClientPort);
    }
    Ends ends = new Ends(channel.localAddress(), channel.remoteAddress());
    open.put(ends, connection);
    Executor owner = new OnThread(context.executor());
    var _ =
        channel.closeFuture().addListener(closed -> owner.execute(() -> forget(ends, connection)));
    if (clients < maxClients) {
      clients++;
    } else {
      beginTrial(connection, context.executor());
    }
    context.fireChannelRead(accepted);
  }

  private void beginTrial(Connection connection, EventExecutor thread) {
    connection.role = Role.ON_TRIAL;
    trials.add(connection);
    if (trials.size() > MAX_TRIALS) {
      endTrial(trials.element());
    }
    var _ = thread.schedule(() -> endTrial(connection), TRIAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void endTrial(Connection connection) {
    if (connection.role == Role.ON_TRIAL && !becomesClient(connection)) {
      trials.remove(connection);
      warn(REFUSED);
      Dismissal.cutOff(connection.channel);
    }
  }

  private void warn(String subject) {
    warnings.warn(
        subject,
        clients + " clients are connected, and the limit is " + maxClients + ": " + advice);
    onLimitReached.run();
  }

  private boolean becomesClient(Connection connection) {
    if (clients >= maxClients) {
      return false;
    }
    passTrial(connection);
    return true;
  }

  private void passTrial(Connection connection) {
    trials.remove(connection);
    connection.role = Role.CLIENT;
    clients++;
  }

  private void forget(Ends ends, Connection connection) {
    open.remove(ends, connection);
    backups.remove(connection);
    if (connection.certificate != null
        && !connection.isMember()
        && departed.size() < MAX_DEPARTED) {
      departed.add(connection.certificate);
    }
    freePlaceOf(connection);
  }

  /** See {@link NettyLoop#takeClientCertificates}. */
  Set<X509Certificate> takeClientCertificates() {
    Set<X509Certificate> ofClients = new HashSet<>(departed);
    departed.clear();
    Set<X509Certificate> ofMembers = new HashSet<>();
    for (Connection connection : open.values()) {
      if (connection.certificate != null) {
        (connection.isMember() ? ofMembers : ofClients).add(connection.certificate);
      }
    }
    // With an external CA, a member does not identify itself on each of its connections.
    ofClients.removeAll(ofMembers);
    return ofClients;
  }

  /** Stops counting a connection as a client's: it is a member's, or closed. */
  private void freePlaceOf(Connection connection) {
    if (connection.role == Role.CLIENT) {
      clients--;
    } else if (connection.role == Role.ON_TRIAL) {
      trials.remove(connection);
    }
    connection.role = Role.MEMBER;
    checkClientsLeft();
  }

  /**
   * Keeps a connection on which a member has identified itself, and stops counting it as a
   * client's.
   */
  void markAsMember(Attributes transport) {
    Connection connection = find(transport);
    if (connection != null) {
      freePlaceOf(connection);
      ClientLane.prioritize(connection.channel);
    }
  }

  void markAsProven(Attributes transport, NodeId id) {
    Connection connection = find(transport);
    if (connection != null) {
      connection.caller = connection.caller(tls).withProvenId(id);
      markAsMember(transport);
    }
  }

  @Nullable SSLSession sessionOf(Attributes transport) {
    Connection connection = find(transport);
    SslHandler secured =
        connection == null ? null : connection.channel.pipeline().get(SslHandler.class);
    return secured == null ? null : secured.engine().getSession();
  }

  @Override
  public CallerIdentity callerOf(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
    Connection connection = find(local, remote);
    if (connection != null) {
      return connection.caller(tls);
    }
    return tls == null ? CallerIdentity.PLAIN : CallerIdentity.GONE;
  }

  private @Nullable Connection find(Attributes transport) {
    return find(
        transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
        transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }

  private @Nullable Connection find(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
    return open.get(new Ends(local, remote));
  }

  @Override
  public int clients() {
    return clients;
  }

  @Override
  public List<ClientConnection> listClients() {
    return open.values().stream().filter(each -> !each.isMember()).map(each -> each.seen).toList();
  }

  @Override
  public @Nullable ClientConnection clientAt(
      @Nullable SocketAddress local, @Nullable SocketAddress remote) {
    Connection connection = find(local, remote);
    return connection == null ? null : connection.seen;
  }

  @Override
  public void onLimitReached(Runnable listener) {
    onLimitReached = listener;
  }

  @Override
  public int maxClients() {
    return maxClients;
  }

  @Override
  public boolean isExceededBy(SocketAddress local, SocketAddress remote) {
    if (trials.isEmpty()) {
      return false;
    }
    Connection connection = find(local, remote);
    return connection != null && connection.role == Role.ON_TRIAL && !becomesClient(connection);
  }

  @Override
  public void keepForBackup(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
    Connection connection = find(local, remote);
    if (connection == null) {
      return;
    }
    connection.rank = 0;
    if (connection.role == Role.ON_TRIAL && backups.size() < BACKUP_PLACES) {
      backups.add(connection);
      passTrial(connection);
    }
  }

  @Override
  public void close(SocketAddress local, SocketAddress remote) {
    Connection connection = find(local, remote);
    if (connection != null) {
      warn(REFUSED);
      // Says goodbye first. If the client does not react, the connection is closed when its trial
      // ends.
      var _ = connection.channel.close();
    }
  }

  @Override
  public @Nullable Excess admit(CallKind kind, @Nullable Runnable reject) {
    return inbound.admit(kind, reject);
  }

  @Override
  public @Nullable StreamControl startingStream() {
    return inbound.startingStream();
  }
}
