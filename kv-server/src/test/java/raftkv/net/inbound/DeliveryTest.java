package raftkv.net.inbound;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.MockTicker;
import io.grpc.netty.shaded.io.netty.util.concurrent.Ticker;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeliveryTest {
  private final MockTicker clock = Ticker.newMockTicker();
  private final Delivery delivery = new Delivery(clock);
  private final EmbeddedChannel channel = new EmbeddedChannel(delivery);

  @ParameterizedTest
  @CsvSource({"1, 125, 1", "4, 125000, 4000", "100, 125000, 8000"})
  void writtenBytesArePendingForAsLongAsASlowLinkNeeds(int writes, int bytes, long millis) {
    clock.advance(60_000, MILLISECONDS);
    for (int i = 0; i < writes; i++) {
      channel.writeOutbound(Unpooled.wrappedBuffer(new byte[bytes]));
    }

    clock.advance(millis - 1, MILLISECONDS);
    assertThat(delivery.isPending()).isTrue();
    clock.advance(1, MILLISECONDS);
    assertThat(delivery.isPending()).isFalse();
  }

  @Test
  void grpcCannotCloseADismissedConnection() {
    delivery.awaitClient();

    ChannelFuture closed = channel.pipeline().close();

    assertThat(channel.isOpen()).isTrue();
    Dismissal.cutOff(channel);
    assertThat(closed.isSuccess()).isTrue();
  }

  @Test
  void otherConnectionsCloseAtOnce() {
    assertThat(channel.pipeline().close().isSuccess()).isTrue();
  }
}
