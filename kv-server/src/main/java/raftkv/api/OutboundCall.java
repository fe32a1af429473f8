package raftkv.api;

import io.grpc.Context;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.ports.EventLoop;
import raftkv.ports.StreamControl;
import raftkv.ports.Worker;
import raftkv.raft.Check;
import raftkv.service.Allowance;

/**
 * Ties a gRPC call to its {@link Allowance}: releases it when the transport has written everything,
 * and closes it when the call ends. A handler only reserves and sends. Owned by the loop.
 */
public final class OutboundCall<Q, A>
    extends ForwardingServerCall.SimpleForwardingServerCall<Q, A> {
  static final Context.Key<OutboundCall<?, ?>> CURRENT = Context.key("raftkv.outbound");

  private static final Logger LOG = LogManager.getLogger(OutboundCall.class);

  private final OutboundGuard.Connection connection;
  private final @Nullable StreamControl control;
  private final EventLoop loop;
  private final boolean streaming;
  private @Nullable Allowance allowance;
  private boolean ended;

  /** While the worker serializes the response, the loop must not touch the call. */
  private boolean onWorker;

  private @Nullable Runnable deferredClose;

  OutboundCall(
      ServerCall<Q, A> call,
      OutboundGuard.Connection connection,
      @Nullable StreamControl control,
      EventLoop loop) {
    super(call);
    this.streaming = !call.getMethodDescriptor().getType().serverSendsOneMessage();
    this.connection = connection;
    this.control = control;
    this.loop = loop;
  }

  /** The call whose handler is running. */
  public static OutboundCall<?, ?> current() {
    return Check.present(CURRENT.get(), "a handler runs behind the outbound guard");
  }

  /** Whether the call came as JSON over HTTP/1.1. */
  public boolean isJson() {
    return getAttributes().get(GuardedMethods.HTTP1) != null;
  }

  /** The call's allowance. From now on, a stream is ready only while it has nothing unsent. */
  public Allowance allowance() {
    Allowance own = allowance;
    if (own == null) {
      own = (streaming ? connection.streams() : connection.calls()).open(this::reset);
      allowance = own;
      onProgress(own::progress);
      if (streaming) {
        setOnReadyThreshold(1);
      }
      closeAllowanceIfEnded();
    }
    return own;
  }

  /** Opens a further allowance, for one of many requests on a stream. The caller closes it. */
  public Allowance openAllowance() {
    return connection.calls().open(this::reset);
  }

  /** Sets what runs when the client has consumed data. */
  public void onProgress(Runnable action) {
    if (control != null) {
      control.onProgress(action);
    }
  }

  /** Cancels the call and discards what the client has not read. */
  public void reset() {
    if (ended) {
      return;
    }
    ended = true;
    LOG.warn(
        "cancelled {} of {}: the client is not reading, and other calls need the memory",
        getMethodDescriptor().getFullMethodName(),
        getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    if (control != null) {
      control.reset();
    }
    closeAllowanceIfEnded();
  }

  /**
   * Runs {@code send} on the worker, and then {@code done} on the loop. The allowance is not
   * released in between, so a stream whose message fills its window cannot send another.
   */
  public void sendOn(Worker worker, Runnable send, Runnable done) {
    onWorker = true;
    worker.execute(
        () -> {
          try {
            send.run();
          } catch (RuntimeException failure) {
            LOG.warn("cannot send a response", failure);
          }
          loop.execute(() -> backOnLoop(done));
        });
  }

  private void backOnLoop(Runnable done) {
    onWorker = false;
    if (deferredClose != null) {
      deferredClose.run();
    }
    done.run();
    releaseIfDrained();
    closeAllowanceIfEnded();
  }

  @Override
  public void sendMessage(A message) {
    super.sendMessage(message);
    releaseIfDrained();
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (onWorker) {
      deferredClose = () -> super.close(status, trailers);
    } else {
      super.close(status, trailers);
    }
  }

  private void releaseIfDrained() {
    if (streaming && !onWorker && allowance != null && isReady()) {
      allowance.release();
    }
  }

  private void end() {
    ended = true;
    closeAllowanceIfEnded();
  }

  private void closeAllowanceIfEnded() {
    if (ended && !onWorker && allowance != null) {
      allowance.close();
    }
  }

  ServerCall.Listener<Q> observe(ServerCall.Listener<Q> handler) {
    return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(handler) {
      @Override
      public void onReady() {
        releaseIfDrained();
        super.onReady();
      }

      @Override
      public void onCancel() {
        end();
        super.onCancel();
      }

      @Override
      public void onComplete() {
        end();
        super.onComplete();
      }
    };
  }
}
