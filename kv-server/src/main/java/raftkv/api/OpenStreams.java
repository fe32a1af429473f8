package raftkv.api;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import raftkv.errors.Refusal;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.EventLoop;
import raftkv.proto.etcd.KVGrpc;

/**
 * The calls of one port that would not end by themselves: streams, {@code Lock} and {@code
 * Campaign}. While the port drains, they end with UNAVAILABLE, after which clients resume them on
 * another node. Owned by the loop.
 */
final class OpenStreams {
  private static final Refusal STOPPING = Refusal.notReady("stopping");
  private static final int CALLS_PER_TASK = 256;

  private final EventLoop loop;
  private final Map<String, Function<Refusal, StatusRuntimeException>> wordings;
  private final Set<GuardedCall<?, ?>> open = new LinkedHashSet<>();
  private boolean isDraining;

  /** Takes the wording of refusals for each service that has its own. */
  OpenStreams(EventLoop loop, Map<String, Function<Refusal, StatusRuntimeException>> wordings) {
    this.loop = loop;
    this.wordings = wordings;
  }

  /** Whether the call may start. Otherwise it is aborted. */
  boolean admits(GuardedCall<?, ?> call) {
    if (!isEndless(call.getMethodDescriptor())) {
      return true;
    }
    if (isDraining) {
      end(call);
      return false;
    }
    open.add(call);
    call.onEnd(() -> open.remove(call));
    return true;
  }

  Stream<GuardedCall<?, ?>> calls() {
    return open.stream();
  }

  private static boolean isEndless(MethodDescriptor<?, ?> method) {
    CallKind kind = ConnectionGuard.kindOf(method);
    return kind != CallKind.SHORT
        && kind != CallKind.MEMBER
        && method.getType() != MethodDescriptor.MethodType.UNKNOWN
        && !method.getFullMethodName().equals(KVGrpc.getRangeStreamMethod().getFullMethodName());
  }

  /** Ends the open calls, and refuses new ones until {@link #resume}. */
  void drain() {
    isDraining = true;
    endFrom(List.copyOf(open), 0);
  }

  void resume() {
    isDraining = false;
  }

  private void endFrom(List<GuardedCall<?, ?>> calls, int first) {
    int next = Math.min(calls.size(), first + CALLS_PER_TASK);
    calls.subList(first, next).stream().filter(open::remove).forEach(this::end);
    if (next < calls.size()) {
      loop.schedule(() -> endFrom(calls, next), 0);
    }
  }

  private void end(GuardedCall<?, ?> call) {
    call.drain(
        STOPPING,
        wordings.getOrDefault(
            call.getMethodDescriptor().getServiceName(),
            refusal -> Status.UNAVAILABLE.withDescription("server stopped").asRuntimeException()));
  }
}
