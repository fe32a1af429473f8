package raftkv.e2e.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Forwards TCP connections to loopback ports, at a rate that a test can lower. */
public final class Link implements AutoCloseable {
  private static final int BUFFER_BYTES = 32 << 10;

  private final ServerSocket listener;
  private final List<Integer> targets;
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private volatile long bytesPerSecond = Long.MAX_VALUE;
  private volatile boolean losesRequests;
  private volatile boolean losesResponses;
  private int turn;

  /** Starts to listen on a free port. */
  public Link(int target) throws IOException {
    this(List.of(target));
  }

  /** Starts a load balancer, which takes turns between the ports that accept a connection. */
  public Link(List<Integer> targets) throws IOException {
    this.listener =
        new ServerSocket(Installation.freePorts(1).get(0), 50, InetAddress.getLoopbackAddress());
    this.targets = targets;
    inBackground(this::accept);
  }

  public int port() {
    return listener.getLocalPort();
  }

  /** Limits each direction of each connection. At 0, data stays where it is. */
  public void limit(long rate) {
    bytesPerSecond = rate;
  }

  /** Discards what callers send, until {@link #reset}. */
  public void loseRequests() {
    losesRequests = true;
  }

  /** Discards what callers would receive, until {@link #reset}. */
  public void loseResponses() {
    losesResponses = true;
  }

  /** Closes all connections, which may lack bytes. New ones lose nothing. */
  public synchronized void reset() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    sockets.clear();
    losesRequests = false;
    losesResponses = false;
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        connect(listener.accept());
      } catch (IOException closedOrRefused) {
        // The caller dials again.
      }
    }
  }

  private synchronized void connect(Socket caller) throws IOException {
    for (int tried = 0; tried < targets.size(); tried++) {
      try {
        int target = targets.get(turn++ % targets.size());
        Socket callee = new Socket(InetAddress.getLoopbackAddress(), target);
        sockets.addAll(List.of(caller, callee));
        inBackground(() -> copy(caller, callee, () -> losesRequests));
        inBackground(() -> copy(callee, caller, () -> losesResponses));
        return;
      } catch (IOException refused) {
        // The next port may be open.
      }
    }
    caller.close();
  }

  private void copy(Socket from, Socket to, BooleanSupplier loses) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try (from;
        to) {
      to.setTcpNoDelay(true);
      for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
        long rate;
        while ((rate = bytesPerSecond) == 0 && !to.isClosed()) {
          TimeUnit.MILLISECONDS.sleep(10);
        }
        TimeUnit.MICROSECONDS.sleep(count * 1_000_000L / Math.max(1, rate));
        if (!loses.getAsBoolean()) {
          to.getOutputStream().write(buffer, 0, count);
        }
      }
    } catch (IOException | InterruptedException ended) {
      // Both sockets are closed.
    }
  }

  private static void inBackground(Runnable task) {
    Thread thread = new Thread(task, "link");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    reset();
  }
}
