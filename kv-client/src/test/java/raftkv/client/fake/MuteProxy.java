package raftkv.client.fake;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * A proxy that passes connections to its nodes in turn, and can lose all bytes of its open ones.
 * The connections stay open but nothing arrives, as when a cable is cut or a firewall drops its
 * state.
 */
public final class MuteProxy implements AutoCloseable {
  private final List<FakeNode> nodes;
  private final ServerSocket server;
  private final List<Link> links = new ArrayList<>();
  private int accepted;
  private int mutesLeft;
  private boolean closesNew;

  /** Starts a proxy in front of the nodes. */
  public MuteProxy(FakeNode... nodes) {
    this.nodes = List.of(nodes);
    try {
      server = new ServerSocket(0, 50, InetAddress.getByName("localhost"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    start(this::acceptAll);
  }

  /** The endpoint for clients. */
  public String endpoint() {
    return "localhost:" + server.getLocalPort();
  }

  /** Drops all further bytes on the connections that are open now. New connections work. */
  public synchronized void muteOpenConnections() {
    links.forEach(link -> link.mute = true);
  }

  /** Sets whether new connections are accepted but lead nowhere, as those of a frozen node do. */
  public synchronized void muteNewConnections(boolean mutes) {
    muteNextConnections(mutes ? Integer.MAX_VALUE : 0);
  }

  /** Mutes the next {@code count} connections. */
  public synchronized void muteNextConnections(int count) {
    mutesLeft = count;
  }

  /** Sets whether all connections are closed at once, as by a balancer that finds no node. */
  public synchronized void closeAllConnections(boolean closes) {
    closesNew = closes;
    links.forEach(Link::close);
  }

  /** The number of connections that neither end has closed. */
  public synchronized long open() {
    return links.stream().filter(link -> !link.client.isClosed()).count();
  }

  /** The number of connections that the proxy has accepted. */
  public synchronized int accepted() {
    return accepted;
  }

  private void acceptAll() {
    try {
      while (!server.isClosed()) {
        Socket client = server.accept();
        int target = nodes.get(accepted() % nodes.size()).port();
        Link link = new Link(client, new Socket(InetAddress.getByName("localhost"), target));
        synchronized (this) {
          link.mute = mutesLeft > 0;
          mutesLeft = Math.max(0, mutesLeft - 1);
          if (closesNew) {
            link.close();
          }
          accepted++;
          links.add(link);
        }
        start(() -> link.pass(link.client, link.node));
        start(() -> link.pass(link.node, link.client));
      }
    } catch (IOException ended) {
      return;
    }
  }

  private static void start(Runnable task) {
    Thread thread = new Thread(task, "mute-proxy");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() {
    try {
      server.close();
      synchronized (this) {
        links.forEach(Link::close);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A connection from a client, and the one to the node that belongs to it. */
  private static final class Link {
    private final Socket client;
    private final Socket node;

    /** Set by the test, read by the two threads that pass bytes on. */
    private volatile boolean mute;

    Link(Socket client, Socket node) {
      this.client = client;
      this.node = node;
    }

    void pass(Socket from, Socket to) {
      byte[] bytes = new byte[1 << 14];
      try {
        InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream();
        for (int count = in.read(bytes); count >= 0; count = in.read(bytes)) {
          if (!mute) {
            out.write(bytes, 0, count);
          }
        }
      } catch (IOException ended) {
        close();
      }
      close();
    }

    void close() {
      try {
        client.close();
        node.close();
      } catch (IOException alreadyGone) {
        return;
      }
    }
  }
}
