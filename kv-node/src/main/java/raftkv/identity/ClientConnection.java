package raftkv.identity;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** What a node has seen of one client connection. Owned by the loop. */
public final class ClientConnection {
  /** Counts the lease renewals and the refused requests of a client. */
  public static final class Tally {
    public long renewals;
    public long refusals;

    /** The reason of the last refusal; empty if there was none. */
    public String lastRefusal = "";

    public long lastRefusalNanos;

    public void countRefusal(String reason, long nowNanos) {
      refusals++;
      lastRefusal = reason;
      lastRefusalNanos = nowNanos;
    }
  }

  public final Client client;
  public final long openedNanos;
  public final Tally tally = new Tally();
  public long lastRequestNanos;

  /** The last user that was verified on this connection; empty if none. */
  public String user = "";

  /** Whether it has carried the calls of several users, as a proxy's may. */
  public boolean hasSeveralUsers;

  /** The user agent of the last call; empty if none. */
  public String agent = "";

  public ClientConnection(@Nullable SocketAddress remote, long openedNanos) {
    this.client =
        remote instanceof InetSocketAddress inet && inet.getAddress() != null
            ? new Client(inet.getAddress().getHostAddress(), inet.getPort())
            : new Client(String.valueOf(remote), 0);
    this.openedNanos = openedNanos;
    this.lastRequestNanos = openedNanos;
  }
}
