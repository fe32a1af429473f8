package raftkv.address;

import io.grpc.EquivalentAddressGroup;
import io.grpc.ManagedChannelBuilder;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells a channel the addresses of one node. If DNS is down or slow, a channel with an {@link
 * AddressGate} gets the last good ones ({@link HostLookups}).
 *
 * <p>gRPC's own resolver takes names through a URI, remembers them for 30 s, uses the proxy of
 * {@code https.proxyHost}, and loads 50 ms of classes.
 */
public final class NodeResolver extends NameResolverProvider {
  private static final String SCHEME = "node";
  private static final String LOCALHOST = "localhost";

  private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1?[0-9]{1,2})";
  private static final Pattern IPV4 = Pattern.compile("(" + OCTET + "[.]){3}" + OCTET);

  /** A working name server gets this long, because an old address may lead nowhere by now. */
  private static final long LOOKUP_WAIT_MILLIS = 100;

  private static final HostLookups LOOKUPS = new HostLookups(NodeResolver::addressesOf);

  private final NodeAddress address;
  private final UnaryOperator<List<InetAddress>> choice;
  private final boolean refreshes;

  private NodeResolver(
      NodeAddress address, UnaryOperator<List<InetAddress>> choice, boolean refreshes) {
    this.address = address;
    this.choice = choice;
    this.refreshes = refreshes;
  }

  /**
   * Returns the builder of a channel to that node. It repeats the lookup after each disconnect.
   *
   * @param forTarget makes a builder of a target, which only names this resolver
   */
  public static <B extends ManagedChannelBuilder<B>> B channelTo(
      NodeAddress address, Function<String, B> forTarget) {
    return channelTo(address, List.of(), forTarget);
  }

  /**
   * The same for a name whose records may be different nodes.
   *
   * @param last the records to try only after all others, in this order
   */
  public static <B extends ManagedChannelBuilder<B>> B channelTo(
      NodeAddress address, List<InetAddress> last, Function<String, B> forTarget) {
    UnaryOperator<List<InetAddress>> order =
        found -> found.stream().sorted(Comparator.comparingInt(last::indexOf)).toList();
    return new NodeResolver(address, order, true).install(forTarget);
  }

  /**
   * The builder of a channel that makes a single attempt to connect, and so a single lookup.
   *
   * @param choice picks the records to try, in their order. Called on any thread
   */
  public static <B extends ManagedChannelBuilder<B>> B attemptTo(
      NodeAddress address, UnaryOperator<List<InetAddress>> choice, Function<String, B> forTarget) {
    return new NodeResolver(address, choice, false).install(forTarget);
  }

  @SuppressWarnings("deprecation") // The other way is a resolver for the whole process.
  private <B extends ManagedChannelBuilder<B>> B install(Function<String, B> forTarget) {
    return forTarget.apply(SCHEME + ":///").nameResolverFactory(this);
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    return new Resolution(args);
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return 5;
  }

  /**
   * All addresses of a host, in the order in which they are tried. Those of localhost are both
   * loopbacks, whatever a hosts file leaves out, and nobody is asked.
   */
  private static List<InetAddress> addressesOf(String host) throws UnknownHostException {
    if (!isLocalhost(host)) {
      return List.of(InetAddress.getAllByName(host));
    }
    InetAddress one = InetAddress.getByAddress(LOCALHOST, new byte[] {127, 0, 0, 1});
    byte[] last = new byte[16];
    last[15] = 1;
    InetAddress other = InetAddress.getByAddress(LOCALHOST, last);
    return isOurs(other) ? List.of(one, other) : List.of(one);
  }

  private static boolean isLocalhost(String host) {
    return host.equalsIgnoreCase(LOCALHOST) || host.equalsIgnoreCase(LOCALHOST + ".");
  }

  /** Without IPv6 a try would only hide why the other address failed. */
  private static boolean isOurs(InetAddress address) {
    try {
      return NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException unknown) {
      return false;
    }
  }

  /** Whether the answer is there at once, since nobody is asked. */
  static boolean isKnown(String host) {
    return isLocalhost(host) || host.indexOf(':') >= 0 || IPV4.matcher(host).matches();
  }

  /** For one channel; everything but the lookup itself is in the channel's own order. */
  private final class Resolution extends NameResolver {
    private final Args args;
    private @Nullable Listener2 listener;
    private boolean asking;

    /** Null after the first lookup, because it guards only the first connection. */
    private @Nullable AddressGate gate;

    Resolution(Args args) {
      this.args = args;
      this.gate = args.getArg(AddressGate.KEY);
    }

    /**
     * What the server is called in each request: without the zone, which only this machine knows.
     */
    @Override
    public String getServiceAuthority() {
      int zone = address.host().indexOf('%');
      return zone < 0
          ? address.toString()
          : new NodeAddress(address.host().substring(0, zone), address.port()).toString();
    }

    @Override
    public void start(Listener2 told) {
      listener = told;
      ask();
    }

    @Override
    public void refresh() {
      if (refreshes && !asking) {
        ask();
      }
    }

    private void ask() {
      asking = true;
      Executor executor = isKnown(address.host()) ? Runnable::run : args.getOffloadExecutor();
      HostLookups.Lookup lookup = LOOKUPS.lookUp(address.host(), executor);
      var addresses = gate == null ? lookup.result() : freshOrRemembered(lookup, gate);
      gate = null;
      var unused =
          addresses.whenComplete((found, failure) ->
              args.getSynchronizationContext().execute(() -> tell(resultOf(found, failure))));
    }

    private CompletableFuture<List<InetAddress>> freshOrRemembered(
        HostLookups.Lookup lookup, AddressGate guard) {
      boolean remembers = !lookup.lastGood().isEmpty();
      CompletableFuture<Boolean> fallsBack =
          lookup.result().handle((found, failure) -> remembers && failure != null);
      if (remembers && !fallsBack.isDone()) {
        var unused =
            args.getScheduledExecutorService()
                .schedule(
                    () -> fallsBack.complete(true), LOOKUP_WAIT_MILLIS, TimeUnit.MILLISECONDS);
      }
      return fallsBack.thenCompose(areRemembered -> {
        guard.onResolved(lookup.result(), areRemembered);
        return areRemembered
            ? CompletableFuture.completedFuture(lookup.lastGood())
            : lookup.result();
      });
    }

    private void tell(ResolutionResult found) {
      asking = false;
      Listener2 told = listener;
      if (told != null) {
        told.onResult2(found);
      }
    }

    private ResolutionResult resultOf(
        @Nullable List<InetAddress> found, @Nullable Throwable failure) {
      ResolutionResult.Builder result = ResolutionResult.newBuilder();
      if (found == null) {
        Status failed =
            Status.UNAVAILABLE
                .withDescription("Unable to resolve host " + address.host())
                .withCause(failure instanceof CompletionException ? failure.getCause() : failure);
        return result.setAddressesOrError(StatusOr.fromStatus(failed)).build();
      }
      List<EquivalentAddressGroup> groups = new ArrayList<>();
      for (InetAddress one : choice.apply(found)) {
        groups.add(new EquivalentAddressGroup(new InetSocketAddress(one, address.port())));
      }
      return result.setAddressesOrError(StatusOr.fromValue(groups)).build();
    }

    @Override
    public void shutdown() {
      listener = null;
    }
  }
}
