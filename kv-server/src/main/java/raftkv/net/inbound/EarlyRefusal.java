package raftkv.net.inbound;

import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.util.Base64;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a late call by its headers alone. Most of a small call's cost is in gRPC, so a refusal
 * behind it would save too little to end an overload. Thread-safe.
 */
public final class EarlyRefusal {
  private static final AsciiString TIMEOUT = AsciiString.of("grpc-timeout");
  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** gRPC's limit. */
  private static final int MAX_TIMEOUT_DIGITS = 8;

  /** Decides about calls that have a deadline. Called on any network thread. */
  public interface Rule {
    /** Whether to refuse a call of the method with this HTTP path. */
    boolean refuses(String path, long queuedNanos, long remainingNanos);
  }

  /** The whole response. */
  final Http2Headers trailers;

  private final Rule rule;
  private final long minQueuedNanos;

  /**
   * Creates the refusal.
   *
   * @param minQueuedNanos the rule is not asked about calls that have waited less
   * @param error its description must be printable ASCII
   */
  public EarlyRefusal(Rule rule, long minQueuedNanos, StatusRuntimeException error) {
    this.rule = rule;
    this.minQueuedNanos = minQueuedNanos;
    this.trailers = trailersOf(error);
  }

  static Http2Headers trailersOf(StatusRuntimeException error) {
    Http2Headers trailers = new DefaultHttp2Headers().status(AsciiString.of("200"));
    add(trailers, "content-type", "application/grpc");
    add(trailers, "grpc-status", Integer.toString(error.getStatus().getCode().value()));
    add(trailers, "grpc-message", String.valueOf(error.getStatus().getDescription()));
    byte[] details = error.getTrailers() == null ? null : error.getTrailers().get(DETAILS);
    if (details != null) {
      add(trailers, DETAILS.name(), Base64.getEncoder().withoutPadding().encodeToString(details));
    }
    return trailers;
  }

  private static void add(Http2Headers trailers, String name, String value) {
    trailers.add(AsciiString.of(name), AsciiString.of(value));
  }

  boolean refuses(Http2Headers request, long queuedNanos) {
    if (queuedNanos < minQueuedNanos || request.path() == null) {
      return false;
    }
    long timeoutNanos = nanosOf(request.get(TIMEOUT));
    return timeoutNanos >= 0
        && rule.refuses(request.path().toString(), queuedNanos, timeoutNanos - queuedNanos);
  }

  static boolean hasExpired(Http2Headers request, long queuedNanos) {
    return nanosOf(request.get(TIMEOUT)) <= queuedNanos;
  }

  /** Returns -1 for a missing or malformed timeout, which is left to gRPC. */
  static long nanosOf(@Nullable CharSequence timeout) {
    int digits = timeout == null ? 0 : timeout.length() - 1;
    if (timeout == null || digits < 1 || digits > MAX_TIMEOUT_DIGITS) {
      return -1;
    }
    long value = 0;
    for (int i = 0; i < digits; i++) {
      int digit = timeout.charAt(i) - '0';
      if (digit < 0 || digit > 9) {
        return -1;
      }
      value = 10 * value + digit;
    }
    return switch (timeout.charAt(digits)) {
      case 'n' -> value;
      case 'u' -> TimeUnit.MICROSECONDS.toNanos(value);
      case 'm' -> TimeUnit.MILLISECONDS.toNanos(value);
      case 'S' -> TimeUnit.SECONDS.toNanos(value);
      case 'M' -> TimeUnit.MINUTES.toNanos(value);
      case 'H' -> TimeUnit.HOURS.toNanos(value);
      default -> -1;
    };
  }
}
