package raftkv.client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.client.session.RetryPolicy;

/**
 * The configuration of a {@link KvClient}. Start with {@link #of} and override the defaults:
 *
 * <pre>{@code
 * ClientConfig config =
 *     ClientConfig.of(List.of("node1:9001", "node2:9001", "node3:9001"))
 *         .withTimeout(Duration.ofSeconds(3));
 * }</pre>
 *
 * @param endpoints addresses of the nodes, at least one, as {@code host:port}. Without {@linkplain
 *     KvClient#connectWithDiscovery discovery} the client connects to no other address, so list all
 *     members, or an address that leads to all of them. An item may hold several, separated by
 *     commas
 * @param timeout for each request, including its retries
 * @param maxInFlight the maximum number of writes in flight. Above 128, the default window of a
 *     session, the client opens several sessions
 * @param maxWaiting the maximum number of writes queued in the client; further ones fail with
 *     {@link KvException#CLIENT_BUSY}
 * @param policy retry timing and limits
 * @param asyncStyle how {@link KvClient#async} sends requests; the blocking methods always use
 *     unary calls
 * @param trace receives a line for each attempt and its result. Called on the client's own thread,
 *     so it must not block. If it throws, that is logged
 * @param tls the TLS files; null for plaintext
 */
public record ClientConfig(
    List<String> endpoints,
    Duration timeout,
    int maxInFlight,
    int maxWaiting,
    RetryPolicy policy,
    CallStyle asyncStyle,
    Consumer<String> trace,
    @Nullable TlsConfig tls) {
  private static final Consumer<String> NO_TRACE = line -> {};

  /** A configuration without TLS. */
  public ClientConfig(
      List<String> endpoints,
      Duration timeout,
      int maxInFlight,
      int maxWaiting,
      RetryPolicy policy,
      CallStyle asyncStyle,
      Consumer<String> trace) {
    this(endpoints, timeout, maxInFlight, maxWaiting, policy, asyncStyle, trace, null);
  }

  /**
   * Returns the defaults: a 10 s timeout, 1,024 writes in flight, 16,384 queued, and pipelining.
   */
  public static ClientConfig of(List<String> endpoints) {
    return new ClientConfig(
        endpoints,
        Duration.ofSeconds(10),
        1_024,
        16_384,
        RetryPolicy.DEFAULT,
        CallStyle.PIPELINE,
        NO_TRACE);
  }

  /**
   * Checks the values.
   *
   * @throws IllegalArgumentException if one is invalid
   * @throws IllegalStateException if the class path has too old a version of gRPC or protobuf
   */
  public ClientConfig {
    Libraries.check();
    Objects.requireNonNull(policy, "policy");
    Objects.requireNonNull(asyncStyle, "asyncStyle");
    Objects.requireNonNull(trace, "trace");
    endpoints = List.copyOf(NodeAddress.items(endpoints));
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("at least one endpoint is required");
    }
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException("the timeout must be positive, but is " + timeout);
    }
    if (maxInFlight < 1) {
      throw new IllegalArgumentException("maxInFlight must be at least 1");
    }
    for (String endpoint : endpoints) {
      Address.parse(endpoint);
    }
  }

  /** Whether there is a listener. */
  @SuppressWarnings("ReferenceEquality") // the identity is meant
  boolean isTraced() {
    return trace != NO_TRACE;
  }

  /** Returns a copy with another timeout. */
  public ClientConfig withTimeout(Duration other) {
    return new ClientConfig(
        endpoints, other, maxInFlight, maxWaiting, policy, asyncStyle, trace, tls);
  }

  /** Returns a copy with another limit on writes in flight. */
  public ClientConfig withMaxInFlight(int other) {
    return new ClientConfig(endpoints, timeout, other, maxWaiting, policy, asyncStyle, trace, tls);
  }

  /** Returns a copy with another limit on queued writes. */
  public ClientConfig withMaxWaiting(int other) {
    return new ClientConfig(endpoints, timeout, maxInFlight, other, policy, asyncStyle, trace, tls);
  }

  /** Returns a copy with another retry policy. */
  public ClientConfig withPolicy(RetryPolicy other) {
    return new ClientConfig(
        endpoints, timeout, maxInFlight, maxWaiting, other, asyncStyle, trace, tls);
  }

  /** Returns a copy with another style for the requests of {@link KvClient#async}. */
  public ClientConfig withAsyncStyle(CallStyle other) {
    return new ClientConfig(endpoints, timeout, maxInFlight, maxWaiting, policy, other, trace, tls);
  }

  /** Returns a copy with a trace listener. */
  public ClientConfig withTrace(Consumer<String> listener) {
    return new ClientConfig(
        endpoints, timeout, maxInFlight, maxWaiting, policy, asyncStyle, listener, tls);
  }

  /** Returns a copy that uses TLS. */
  public ClientConfig withTls(TlsConfig other) {
    return new ClientConfig(
        endpoints, timeout, maxInFlight, maxWaiting, policy, asyncStyle, trace, other);
  }
}
