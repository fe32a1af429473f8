package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelConfig;
import io.grpc.netty.shaded.io.netty.channel.RecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;
import raftkv.net.inbound.InboundControl;
import raftkv.net.inbound.InboundLimits;

/** Reads as Netty does, from a socket that always has more data. */
class TimedReadsTest {
  private final ChannelConfig config = new EmbeddedChannel().config();
  private long nowNanos;
  private final RecvByteBufAllocator.ExtendedHandle handle =
      new TimedReads(() -> nowNanos).newHandle();

  /** Returns the bytes that were read before the loop turned to other connections. */
  private long readSlice(long nanosPerByte) {
    long bytes = 0;
    handle.reset(config);
    do {
      ByteBuf buffer = handle.allocate(UnpooledByteBufAllocator.DEFAULT);
      int size = buffer.writableBytes();
      buffer.release();
      handle.attemptedBytesRead(size);
      handle.lastBytesRead(size);
      handle.incMessagesRead(1);
      nowNanos += size * nanosPerByte;
      bytes += size;
    } while (handle.continueReading(() -> true));
    handle.readComplete();
    return bytes;
  }

  @Test
  void aConnectionHasItBeforeItsFirstByte() {
    InboundControl inbound =
        new InboundControl(InboundLimits.of(768 << 20, 768 << 20, 1 << 20), why -> {});
    EmbeddedChannel listener = new EmbeddedChannel();
    listener
        .pipeline()
        .addLast(new ProtocolDetector(inbound, null, listener::eventLoop, listener::eventLoop));
    EmbeddedChannel accepted = new EmbeddedChannel(false, false);

    listener.writeInbound(accepted);

    RecvByteBufAllocator allocator = accepted.config().getRecvByteBufAllocator();
    assertThat(allocator).isInstanceOf(TimedReads.class);
  }

  @Test
  void aBurstOfSmallRequestsIsReadInSlices() {
    long nanosPerByte = 200;

    for (int i = 0; i < 10; i++) {
      assertThat(readSlice(nanosPerByte) * nanosPerByte)
          .isBetween(TimedReads.SLICE_NANOS, 2 * TimedReads.SLICE_NANOS);
    }
  }

  @Test
  void largeValuesAreReadAtFullSizeEvenAfterAStall() {
    readSlice(1_000_000);
    readSlice(1);

    assertThat(readSlice(1)).isEqualTo(1 << 20);
  }
}
