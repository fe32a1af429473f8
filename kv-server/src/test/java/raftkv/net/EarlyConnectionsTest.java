package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** No socket is opened: the addresses are only labels. */
class EarlyConnectionsTest {
  private static final String NODE = "203.0.113.1";
  private static final String OTHER = "203.0.113.2";

  private final EmbeddedChannel listener = new EmbeddedChannel(new EarlyConnections());

  private Channel accept(String source) {
    Channel connection =
        new EmbeddedChannel() {
          @Override
          protected SocketAddress remoteAddress0() {
            return new InetSocketAddress(source, 40_000);
          }

          @Override
          protected SocketAddress localAddress0() {
            return new InetSocketAddress(NODE, 9001);
          }
        };
    listener.writeInbound(connection);
    return connection;
  }

  @Test
  void otherMachinesWaitUntilTheWarmUpHasEnded() {
    Channel other = accept(OTHER);
    Channel loopback = accept("127.0.0.1");
    Channel own = accept(NODE);
    assertThat(listener.inboundMessages()).containsExactly(loopback, own);

    listener.pipeline().remove(EarlyConnections.class);

    Channel later = accept(OTHER);
    assertThat(listener.inboundMessages()).containsExactly(loopback, own, other, later);
  }

  @Test
  void connectionsBeyondTheLimitAreClosedAndSoAreAllIfTheStartFails() {
    List<Channel> held =
        Stream.generate(() -> accept(OTHER)).limit(EarlyConnections.MAX_HELD).toList();

    assertThat(accept(OTHER).isOpen()).isFalse();
    assertThat(held).allMatch(Channel::isOpen);

    listener.finish();

    assertThat(held).noneMatch(Channel::isOpen);
  }
}
