package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.net.inbound.ClientLane;

/**
 * A crowd of connections becomes ready at once, and each takes a millisecond. A timer counts how
 * many are served between two of its runs, which a slow machine can only lower.
 */
@Timeout(60)
class ClientLaneTest {
  private static final int CROWD = 120;
  private static final int MAX_BETWEEN_TIMERS = 30;

  private final List<Socket> clients = new ArrayList<>();
  private final List<Channel> accepted = new CopyOnWriteArrayList<>();
  private final CountDownLatch registered = new CountDownLatch(CROWD);
  private final CountDownLatch served = new CountDownLatch(CROWD);
  private FairEventLoopGroup group;

  // Owned by the loop.
  private final List<Channel> order = new ArrayList<>();
  private int servedAtLastTimer;
  private int mostBetweenTimers;

  @AfterEach
  void close() throws IOException {
    group.shutdownGracefully(0, 100, TimeUnit.MILLISECONDS).awaitUninterruptibly(5_000);
    for (Socket client : clients) {
      client.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void requestsOfACrowdDelayNeitherTimersNorMembers(boolean prefersEpoll) throws Exception {
    connect(prefersEpoll && Epoll.isAvailable());
    Channel member = accepted.get(CROWD - 1);

    whileTheLoopIsBusy(() -> {
      ClientLane.prioritize(member);
      for (Socket client : clients) {
        client.getOutputStream().write(1);
      }
      return null;
    });

    assertThat(mostBetweenTimers).isLessThan(MAX_BETWEEN_TIMERS);
    assertThat(order).doesNotHaveDuplicates();
    assertThat(order.indexOf(member)).isLessThan(MAX_BETWEEN_TIMERS);
  }

  @Test
  void responsesToACrowdDoNotDelayTimers() throws Exception {
    connect(false);

    whileTheLoopIsBusy(() -> {
      accepted.forEach(each -> each.eventLoop().execute(() -> serve(each)));
      return null;
    });

    assertThat(mostBetweenTimers).isLessThan(MAX_BETWEEN_TIMERS);
    assertThat(order).isEqualTo(accepted);
  }

  private void whileTheLoopIsBusy(Callable<Void> burst) throws Exception {
    var _ = group.scheduleWithFixedDelay(this::onTimer, 0, 1, TimeUnit.MILLISECONDS);
    group.submit(burst).get();
    served.await();
    group.submit(this::onTimer).get();
  }

  private void onTimer() {
    mostBetweenTimers = Math.max(mostBetweenTimers, order.size() - servedAtLastTimer);
    servedAtLastTimer = order.size();
  }

  private void serve(Channel connection) {
    long end = System.nanoTime() + 1_000_000;
    while (System.nanoTime() - end < 0) {
      Thread.onSpinWait();
    }
    order.add(connection);
    served.countDown();
  }

  private void connect(boolean usesEpoll) throws Exception {
    group =
        new FairEventLoopGroup(
            1,
            new DefaultThreadFactory("lane"),
            usesEpoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    Channel listener = usesEpoll ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    listener.pipeline().addLast(new Acceptor(new ClientLane(group.next(), 1 << 20)));
    group.register(listener).get();
    listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)).get();
    int port = ((InetSocketAddress) listener.localAddress()).getPort();
    for (int i = 0; i < CROWD; i++) {
      clients.add(new Socket(InetAddress.getLoopbackAddress(), port));
    }
    registered.await();
  }

  private final class Acceptor extends ChannelInboundHandlerAdapter {
    private final ClientLane lane;

    Acceptor(ClientLane lane) {
      this.lane = lane;
    }

    @Override
    public void channelRead(ChannelHandlerContext listener, Object message) {
      Channel connection = (Channel) message;
      accepted.add(connection);
      connection
          .pipeline()
          .addLast(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext context, Object bytes) {
                  ReferenceCountUtil.release(bytes);
                  serve(connection);
                }
              });
      var _ = lane.newLoop().register(connection).addListener(done -> registered.countDown());
    }
  }
}
