package raftkv.api;

import java.net.SocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.identity.ClientConnection;
import raftkv.ports.ConnectionLimit;
import raftkv.ports.StreamControl;

/** A connection limit that is never exceeded. */
final class UnlimitedConnections implements ConnectionLimit {
  @Override
  public int clients() {
    return 0;
  }

  @Override
  public List<ClientConnection> listClients() {
    return List.of();
  }

  @Override
  public @Nullable ClientConnection clientAt(
      @Nullable SocketAddress local, @Nullable SocketAddress remote) {
    return null;
  }

  @Override
  public void onLimitReached(Runnable listener) {}

  @Override
  public int maxClients() {
    return Integer.MAX_VALUE;
  }

  @Override
  public boolean isExceededBy(SocketAddress local, SocketAddress remote) {
    return false;
  }

  @Override
  public void keepForBackup(@Nullable SocketAddress local, @Nullable SocketAddress remote) {}

  @Override
  public void close(SocketAddress local, SocketAddress remote) {
    throw new IllegalStateException("no connection exceeds the limit");
  }

  @Override
  public @Nullable Excess admit(CallKind kind, @Nullable Runnable reject) {
    return null;
  }

  @Override
  public StreamControl startingStream() {
    return null;
  }
}
