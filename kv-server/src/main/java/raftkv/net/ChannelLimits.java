package raftkv.net;

/**
 * The limits of a gRPC channel to another node.
 *
 * @param messageBytes the largest message that is accepted
 * @param connectNanos the connect timeout
 */
public record ChannelLimits(int messageBytes, long connectNanos) {

  /** The documented defaults. The server accepts messages of the same size. */
  public static final ChannelLimits DEFAULT = new ChannelLimits(4 << 20, 1_500_000_000L);
}
