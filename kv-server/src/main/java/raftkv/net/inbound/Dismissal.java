package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import raftkv.ports.ClientListener;

/**
 * The one way to get rid of a client without failing its other calls (ADR 125): tell it to open no
 * more calls here, wait for the open ones, and close the socket. No stream is reset, because
 * clients take that for their own cancellation, and do not resume. Thread-safe.
 */
public final class Dismissal {
  /** A connection without calls gets this long for those that are still on their way. */
  private static final long CHECK_NANOS = 500_000_000L;

  private static final AttributeKey<Protocol> PROTOCOL = AttributeKey.valueOf("raftkv.protocol");
  private static final AttributeKey<Boolean> BEGUN = AttributeKey.valueOf("raftkv.dismissed");

  /** HTTP/2 or HTTP/1.1 on one connection. Called on its thread. */
  public interface Protocol {
    /** Tells the client to go. May be repeated. */
    void announceEnd();

    boolean hasCalls();
  }

  private Dismissal() {}

  /** Called on the connection's thread, once its protocol is known. */
  public static void register(Channel connection, Protocol protocol) {
    connection.attr(PROTOCOL).set(protocol);
    if (connection.hasAttr(BEGUN)) {
      onThreadOf(connection, protocol::announceEnd);
    }
  }

  /**
   * Closes the connection when its calls have ended, or after {@link ClientListener#DRAIN_NANOS}.
   */
  public static void begin(Channel connection) {
    begin(connection, Protocol::hasCalls);
  }

  /** The same for a node that does not serve, where calls would only wait for their deadlines. */
  public static void beginWithoutWaiting(Channel connection) {
    begin(connection, protocol -> false);
  }

  /** The same, but waits only as long as the connection counts as busy. */
  static void begin(Channel connection, Predicate<Protocol> isBusy) {
    connection.attr(BEGUN).set(true);
    onThreadOf(
        connection,
        () -> {
          Protocol protocol = connection.attr(PROTOCOL).get();
          if (protocol != null) {
            protocol.announceEnd();
          }
          checkLater(connection, isBusy, ClientListener.DRAIN_NANOS);
        });
  }

  private static void checkLater(Channel connection, Predicate<Protocol> isBusy, long leftNanos) {
    Runnable check =
        () -> onThreadOf(connection, () -> check(connection, isBusy, leftNanos - CHECK_NANOS));
    var _ = connection.eventLoop().schedule(check, CHECK_NANOS, TimeUnit.NANOSECONDS);
  }

  private static void check(Channel connection, Predicate<Protocol> isBusy, long leftNanos) {
    Protocol protocol = connection.attr(PROTOCOL).get();
    if (leftNanos > 0 && protocol != null && isBusy.test(protocol)) {
      checkLater(connection, isBusy, leftNanos);
    } else {
      cutOff(connection);
    }
  }

  /** Closes the socket now. gRPC's own close would let its open streams continue. */
  public static void cutOff(Channel connection) {
    if (connection.eventLoop().inEventLoop()) {
      connection.unsafe().close(connection.voidPromise());
    } else {
      cutOffLater(connection);
    }
  }

  /** Closes the socket after the tasks that its thread has now. */
  public static void cutOffLater(Channel connection) {
    onThreadOf(connection, () -> cutOff(connection));
  }

  /** Runs the task later, unless the connection has closed. It may move to another thread first. */
  private static void onThreadOf(Channel connection, Runnable task) {
    new OnThread(connection.eventLoop())
        .later(() -> {
          if (!connection.eventLoop().inEventLoop()) {
            onThreadOf(connection, task);
          } else if (connection.isOpen()) {
            task.run();
          }
        });
  }
}
