package raftkv.client;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.client.session.RetryPolicy;

/**
 * The configuration of a {@link KvClient}. Begin with {@link #of} and change what differs:
 *
 * <pre>{@code
 * ClientConfig config =
 *     ClientConfig.of(List.of("node1:9001", "node2:9001", "node3:9001"))
 *         .withTimeout(Duration.ofSeconds(3));
 * }</pre>
 *
 * @param endpoints addresses of the nodes, {@code host:port} each, at least one. Without
 *     {@linkplain KvClient#connectWithDiscovery discovery} the client connects to no other address,
 *     so name all nodes. An item may hold several, separated by commas
 * @param timeout for a request as a whole, with all its retries
 * @param maxInFlight most writes that are sent and not answered. Above 128, the default window of a
 *     session, the client opens several sessions
 * @param maxWaiting most writes that wait in the client until they may be sent; more are refused
 *     with {@link KvException#CLIENT_BUSY}
 * @param policy the limits of retries
 * @param asyncStyle how the requests of {@link KvClient#async} travel; those of the blocking
 *     methods are always calls of their own
 * @param trace gets a line for each copy of a request that is sent, and for how it ended. Called on
 *     the client's own thread, so it must not block
 * @param tls for a cluster whose nodes use TLS; null for a connection without it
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

  /** A timeout of 10 s, 64 writes in flight, 16,384 waiting, pipelines, no trace. */
  public static ClientConfig of(List<String> endpoints) {
    return new ClientConfig(
        endpoints,
        Duration.ofSeconds(10),
        64,
        16_384,
        RetryPolicy.DEFAULT,
        CallStyle.PIPELINE,
        NO_TRACE);
  }

  /**
   * Checks the values.
   *
   * @throws IllegalArgumentException if one is malformed; the message is made for the user
   */
  public ClientConfig {
    endpoints = List.copyOf(NodeAddress.items(endpoints));
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("at least one endpoint is needed");
    }
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException("a timeout has to be positive, not " + timeout);
    }
    if (maxInFlight < 1) {
      throw new IllegalArgumentException("at least one write has to be in flight");
    }
    for (String endpoint : endpoints) {
      Address.parse(endpoint);
    }
  }

  /** Whether there is a listener. */
  boolean isTraced() {
    return trace != NO_TRACE;
  }

  /** The same with another timeout. */
  public ClientConfig withTimeout(Duration other) {
    return new ClientConfig(
        endpoints, other, maxInFlight, maxWaiting, policy, asyncStyle, trace, tls);
  }

  /** The same with another limit of writes in flight. */
  public ClientConfig withMaxInFlight(int other) {
    return new ClientConfig(endpoints, timeout, other, maxWaiting, policy, asyncStyle, trace, tls);
  }

  /** The same with another limit of writes that wait. */
  public ClientConfig withMaxWaiting(int other) {
    return new ClientConfig(endpoints, timeout, maxInFlight, other, policy, asyncStyle, trace, tls);
  }

  /** The same with another retry policy. */
  public ClientConfig withPolicy(RetryPolicy other) {
    return new ClientConfig(
        endpoints, timeout, maxInFlight, maxWaiting, other, asyncStyle, trace, tls);
  }

  /** The same with another style for the requests of {@link KvClient#async}. */
  public ClientConfig withAsyncStyle(CallStyle other) {
    return new ClientConfig(endpoints, timeout, maxInFlight, maxWaiting, policy, other, trace, tls);
  }

  /** The same with a listener for the trace. */
  public ClientConfig withTrace(Consumer<String> listener) {
    return new ClientConfig(
        endpoints, timeout, maxInFlight, maxWaiting, policy, asyncStyle, listener, tls);
  }

  /** The same for a cluster whose nodes use TLS. */
  public ClientConfig withTls(TlsConfig other) {
    return new ClientConfig(
        endpoints, timeout, maxInFlight, maxWaiting, policy, asyncStyle, trace, other);
  }
}
