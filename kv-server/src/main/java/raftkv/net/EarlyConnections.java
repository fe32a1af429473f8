package raftkv.net;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps connections from other machines waiting while a starting node warms up through its own
 * port. A gRPC client sends calls only once the server has greeted it, so until then it uses the
 * other nodes. Otherwise its calls would spend their deadlines on a node that has not started.
 *
 * <p>The first handler of a listener. Removing it passes the connections on.
 */
final class EarlyConnections extends ChannelInboundHandlerAdapter {
  /** Any further connection is closed. */
  static final int MAX_HELD = 256;

  private final List<Channel> held = new ArrayList<>();

  @Override
  public void channelRead(ChannelHandlerContext listener, Object accepted) {
    Channel connection = (Channel) accepted;
    if (isFromThisMachine(connection)) {
      listener.fireChannelRead(connection);
    } else if (held.size() < MAX_HELD) {
      held.add(connection);
    } else {
      connection.unsafe().closeForcibly();
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext listener) {
    for (Channel connection : held) {
      if (listener.channel().isOpen()) {
        listener.fireChannelRead(connection);
      } else {
        connection.unsafe().closeForcibly();
      }
    }
  }

  /** In doubt it is, because the warm-up must not wait for itself. */
  private static boolean isFromThisMachine(Channel connection) {
    if (!(connection.remoteAddress() instanceof InetSocketAddress remote)
        || !(connection.localAddress() instanceof InetSocketAddress local)) {
      return true;
    }
    InetAddress source = remote.getAddress();
    try {
      return source.isLoopbackAddress()
          || source.equals(local.getAddress())
          || NetworkInterface.getByInetAddress(source) != null;
    } catch (SocketException unknown) {
      return true;
    }
  }
}
