package raftkv.api.etcd;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.api.Call;
import raftkv.api.GuardedCall;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.proto.etcd.LeaseKeepAliveRequest;
import raftkv.proto.etcd.LeaseKeepAliveResponse;
import raftkv.service.Allowance;
import raftkv.service.LeaseRenewals;
import raftkv.service.Responder;
import raftkv.service.auth.Credentials;

/**
 * One client's stream of keep-alives. They are renewed concurrently and answered in order. The
 * stream is read only while its window has space, so a client that does not read its responses
 * blocks its own requests. Owned by the loop.
 */
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
  /** The maximum number of requests of a stream whose responses are not sent yet. */
  private static final int WINDOW = 512;

  /** Above this many requests on the node, each stream has a narrow window. */
  private static final int NODE_WINDOW = 2_048;

  /**
   * Enough for the repeats of one lease during its TTL. Left unread, they would not share a
   * renewal. A second lease ends the reading sooner.
   */
  private static final int NARROW_WINDOW = 32;

  /** A response, including the transport's objects for it, which outweigh its 50 bytes. */
  private static final int RESPONSE_BYTES = 256;

  /** All keep-alive streams of a port. */
  static final class Registry {
    private final Set<KeepAliveStream> open = new LinkedHashSet<>();

    /**
     * Ends the open streams, so that clients renew elsewhere before their next keep-alive is due.
     */
    void endAll(Refusal refusal) {
      for (KeepAliveStream stream : List.copyOf(open)) {
        stream.end();
        stream.failures.refuse(refusal);
      }
    }
  }

  private final EtcdNode node;
  private final Registry registry;
  private final ServerCallStreamObserver<LeaseKeepAliveResponse> responses;
  private final Call<LeaseKeepAliveResponse> failures;
  private final LeaseRenewals renewals;
  private final Allowance allowance = GuardedCall.current().allowance();
  private final ArrayDeque<Renewal> window = new ArrayDeque<>();
  private boolean requested;
  private boolean halfClosed;
  private boolean ended;

  /** Set when the port drains. The stream ends with it once its window is answered. */
  private @Nullable Refusal last;

  KeepAliveStream(
      EtcdNode node,
      Registry registry,
      ServerCallStreamObserver<LeaseKeepAliveResponse> responses) {
    this.node = node;
    this.registry = registry;
    this.responses = responses;
    this.failures = node.call(responses);
    this.renewals = new LeaseRenewals(node.service, node.requests);
    registry.open.add(this);
    responses.setOnCancelHandler(this::end);
    responses.disableAutoRequest();
    GuardedCall.current()
        .onDrain(refusal -> {
          last = refusal;
          advance();
        });
    advance();
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    requested = false;
    if (ended) {
      return;
    }
    Renewal renewal = new Renewal(request.getID());
    window.add(renewal);
    node.open.renewals++;
    renewals.renew(request.getID(), renewal);
    advance();
  }

  @Override
  public void onError(Throwable cancelled) {
    end();
  }

  @Override
  public void onCompleted() {
    halfClosed = true;
    advance();
  }

  private void advance() {
    sendReady();
    if (ended) {
      return;
    }
    boolean hasSpace =
        node.open.renewals < NODE_WINDOW
            ? window.size() < WINDOW
            : window.size() < NARROW_WINDOW && renewals.inFlight() <= 1;
    if (halfClosed && window.isEmpty()) {
      end();
      responses.onCompleted();
    } else if (last != null && window.isEmpty()) {
      end();
      failures.refuse(last);
    } else if (last == null && hasSpace && !requested) {
      requested = true;
      responses.request(1);
    }
  }

  private void sendReady() {
    while (!window.isEmpty() && window.element().settled) {
      if (!allowance.tryReserve(RESPONSE_BYTES)) {
        allowance.whenAvailable(RESPONSE_BYTES, this::advance);
        return;
      }
      Renewal next = window.remove();
      responses.onNext(
          LeaseKeepAliveResponse.newBuilder()
              .setHeader(node.header())
              .setID(next.lease)
              .setTTL(next.ttlSeconds)
              .build());
    }
  }

  private void end() {
    ended = true;
    registry.open.remove(this);
    window.clear();
  }

  /** One request. As in etcd, an unknown lease gets a TTL of 0, and any error ends the stream. */
  private final class Renewal implements Responder<LeaseTime> {
    final long lease;
    long ttlSeconds;
    boolean settled;

    Renewal(long lease) {
      this.lease = lease;
    }

    @Override
    public Credentials credentials() {
      return failures.credentials();
    }

    @Override
    public void succeed(LeaseTime time) {
      node.recent.renewed(failures.guarded(), lease);
      respond(TimeUnit.MILLISECONDS.toSeconds(time.ttlMillis()));
    }

    private void respond(long seconds) {
      ttlSeconds = seconds;
      settle();
      advance();
    }

    @Override
    public void refuse(Refusal refusal) {
      if (refusal.reason() == Refusal.Reason.LEASE_NOT_FOUND) {
        node.errors.log().refused(failures.guarded(), refusal, null, 0);
        respond(0);
      } else {
        abort(() -> failures.refuse(refusal));
      }
    }

    @Override
    public void fail(RuntimeException failure) {
      abort(() -> failures.fail(failure));
    }

    private void abort(Runnable report) {
      settle();
      if (!ended) {
        end();
        report.run();
      }
    }

    private void settle() {
      if (!settled) {
        settled = true;
        node.open.renewals--;
      }
    }
  }
}
