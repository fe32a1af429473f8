package raftkv.address;

import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Grpc;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the calls of a channel that has dialed a remembered address, which may belong to
 * another cluster by now (ADR 130). It decides once, for the channel's first connection:
 *
 * <pre>
 *   as soon as                                                     the calls
 *   the node shows the cluster's id                                are sent
 *   the lookup returns that address, whichever cluster is there    are sent
 *   both have ended otherwise                                      fail, unsent
 * </pre>
 *
 * <p>The gate acts as call credentials, which gRPC consults after it has picked a call's connection
 * and before it sends anything. So the check costs one round trip. Thread-safe.
 */
public final class AddressGate {
  static final NameResolver.Args.Key<AddressGate> KEY = NameResolver.Args.Key.create("gate");

  private static final long CHECK_TIMEOUT_NANOS = 5_000_000_000L;

  private final String host;
  private final Executor loop;
  private final Check check;
  private final Runnable refused;

  /** Emptied at the latest when the check and the lookup have ended. Guarded by this. */
  private final List<CallCredentials.MetadataApplier> held = new ArrayList<>();

  private volatile CompletableFuture<List<InetAddress>> lookup = new CompletableFuture<>();
  private volatile @Nullable Status verdict;

  /** Asks the node at the other end whether it belongs to the caller's cluster. */
  public interface Check {
    CompletableFuture<Boolean> isOwnCluster(Channel channel, long timeoutNanos);
  }

  /**
   * Creates the gate of one channel.
   *
   * @param loop starts the check, and releases the calls
   * @param refused called on the loop after the calls have failed
   */
  public AddressGate(NodeAddress address, Executor loop, Check check, Runnable refused) {
    this.host = address.host();
    this.loop = loop;
    this.check = check;
    this.refused = refused;
  }

  /** For a builder from {@link NodeResolver}. The check passes the interceptors that it has now. */
  public void install(ManagedChannelBuilder<?> builder) {
    if (!NodeResolver.isKnown(host)) {
      builder.setNameResolverArg(KEY, this);
      builder.intercept(new Interceptor());
    }
  }

  /** Called before the channel gets its first addresses. */
  void onResolved(CompletableFuture<List<InetAddress>> lookup, boolean areRemembered) {
    this.lookup = lookup;
    if (!areRemembered) {
      decide(Status.OK);
    }
  }

  /** Fails the calls that are held. gRPC does not close their connection before that. */
  public void close() {
    decide(Status.UNAVAILABLE.withDescription("the connection has ended"));
  }

  private void hold(CallCredentials.MetadataApplier call, InetAddress remote, Channel channel) {
    Status known;
    synchronized (this) {
      known = verdict;
      if (known == null) {
        held.add(call);
        if (held.size() == 1) {
          loop.execute(() -> verify(remote, channel));
        }
        return;
      }
    }
    release(call, known);
  }

  private void verify(InetAddress remote, Channel channel) {
    var unused =
        CompletableFuture.allOf(
                openIf(check.isOwnCluster(channel, CHECK_TIMEOUT_NANOS)),
                openIf(lookup.thenApply(found -> found.contains(remote))))
            .whenComplete((none, failure) -> loop.execute(() -> refuseUnlessOpen(remote)));
  }

  private CompletableFuture<Void> openIf(CompletableFuture<Boolean> evidence) {
    return evidence.thenAccept(holds -> {
      if (holds) {
        loop.execute(() -> decide(Status.OK));
      }
    });
  }

  private void refuseUnlessOpen(InetAddress remote) {
    if (verdict == null) {
      String text =
          (host + " no longer resolves to " + remote.getHostAddress())
              + ", and the node there is not known to be of this cluster";
      decide(Status.UNAVAILABLE.withDescription(text));
      refused.run();
    }
  }

  private void decide(Status status) {
    List<CallCredentials.MetadataApplier> calls;
    synchronized (this) {
      verdict = Objects.requireNonNullElse(verdict, status);
      calls = List.copyOf(held);
      held.clear();
    }
    calls.forEach(call -> release(call, status));
  }

  private static void release(CallCredentials.MetadataApplier call, Status status) {
    if (status.isOk()) {
      call.apply(new Metadata());
    } else {
      call.fail(status);
    }
  }

  /** Makes the unary call of a {@link Check}. */
  public static <Q, A> CompletableFuture<A> ask(
      Channel channel, MethodDescriptor<Q, A> method, Q request, long timeoutNanos) {
    CompletableFuture<A> response = new CompletableFuture<>();
    ClientCalls.asyncUnaryCall(
        channel.newCall(
            method, CallOptions.DEFAULT.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS)),
        request,
        new StreamObserver<A>() {
          @Override
          public void onNext(A message) {
            response.complete(message);
          }

          @Override
          public void onError(Throwable failure) {
            response.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {
            onError(Status.INTERNAL.withDescription("no response").asException());
          }
        });
    return response;
  }

  private final class Interceptor implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      Status known = verdict;
      if (known != null && known.isOk()) {
        return next.newCall(method, options);
      }
      CallCredentials credentials =
          new CallCredentials() {
            @Override
            public void applyRequestMetadata(
                RequestInfo request, Executor unused, MetadataApplier call) {
              var remote = request.getTransportAttrs().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
              hold(call, ((InetSocketAddress) Objects.requireNonNull(remote)).getAddress(), next);
            }
          };
      return next.newCall(method, options.withCallCredentials(credentials));
    }
  }
}
