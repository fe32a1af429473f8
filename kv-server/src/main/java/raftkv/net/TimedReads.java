package raftkv.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelConfig;
import io.grpc.netty.shaded.io.netty.channel.RecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.util.UncheckedBooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Gives each connection a slice of the loop's time for reading (ADR 78). Netty limits only the
 * bytes, to 1 MiB: that is one large value, or 20,000 new calls, which are handled as they are
 * read. What is not read stays in the socket until the other connections have had their turn.
 */
// Netty deprecates Handle in favor of ExtendedHandle, but its signatures still need it.
@SuppressWarnings("deprecation")
final class TimedReads implements RecvByteBufAllocator {
  static final long SLICE_NANOS = 2_000_000;

  private static final int MIN_READ_BYTES = 1 << 10;

  /** Netty's default for sockets. */
  private static final int MAX_READS_PER_SLICE = 16;

  private final RecvByteBufAllocator sizes =
      new AdaptiveRecvByteBufAllocator().maxMessagesPerRead(MAX_READS_PER_SLICE);
  private final LongSupplier clock;

  TimedReads(LongSupplier clock) {
    this.clock = clock;
  }

  @Override
  public ExtendedHandle newHandle() {
    return new Slice((ExtendedHandle) sizes.newHandle());
  }

  /** The reading of one connection. */
  private final class Slice extends DelegatingHandle implements ExtendedHandle {
    private final ExtendedHandle bySize;
    private long startNanos;
    private long bytes;

    /** A read cannot be interrupted, so it takes only what a slice handles at the last rate. */
    private long maxReadBytes = MIN_READ_BYTES;

    Slice(ExtendedHandle bySize) {
      super(bySize);
      this.bySize = bySize;
    }

    @Override
    public void reset(ChannelConfig config) {
      super.reset(config);
      startNanos = clock.getAsLong();
      bytes = 0;
    }

    @Override
    public ByteBuf allocate(ByteBufAllocator allocator) {
      return allocator.ioBuffer(guess());
    }

    @Override
    public int guess() {
      return (int) Math.min(super.guess(), maxReadBytes);
    }

    @Override
    public boolean continueReading() {
      return hasTimeLeft() && super.continueReading();
    }

    @Override
    public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
      return hasTimeLeft() && bySize.continueReading(maybeMoreData);
    }

    /** Called once after each read has been handled. */
    private boolean hasTimeLeft() {
      long nanos = Math.max(1, clock.getAsLong() - startNanos);
      bytes += lastBytesRead();
      maxReadBytes = Math.max(MIN_READ_BYTES, bytes * SLICE_NANOS / nanos);
      return nanos < SLICE_NANOS;
    }
  }
}
