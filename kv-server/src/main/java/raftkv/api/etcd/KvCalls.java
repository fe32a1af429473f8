package raftkv.api.etcd;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import raftkv.api.Call;
import raftkv.api.GuardedCall;
import raftkv.api.ServiceMethods;
import raftkv.errors.Refusal;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.CompactionResponse;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.proto.etcd.TxnRequest;
import raftkv.service.Responder;
import raftkv.service.auth.Permit;
import raftkv.state.model.Compact;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnRules;
import raftkv.state.model.TxnStep;

/** etcd's service KV. */
final class KvCalls implements KVGrpc.AsyncService, BindableService {
  private final EtcdNode node;
  private final long maxResponseBytes;

  KvCalls(EtcdNode node) {
    this.node = node;
    this.maxResponseBytes = node.service.budget().limits().maxResponseBytes();
  }

  @Override
  public ServerServiceDefinition bindService() {
    Map<MethodDescriptor<?, ?>, ServerMethodDefinition<?, ?>> large =
        Map.of(
            KVGrpc.getRangeMethod(),
            WireMessage.method(KVGrpc.getRangeMethod(), ServerCalls.asyncUnaryCall(this::read)),
            KVGrpc.getRangeStreamMethod(),
            WireMessage.method(
                KVGrpc.getRangeStreamMethod(), ServerCalls.asyncServerStreamingCall(this::stream)),
            KVGrpc.getPutMethod(),
            WireMessage.method(KVGrpc.getPutMethod(), ServerCalls.asyncUnaryCall(this::store)),
            KVGrpc.getDeleteRangeMethod(),
            WireMessage.method(
                KVGrpc.getDeleteRangeMethod(), ServerCalls.asyncUnaryCall(this::remove)),
            KVGrpc.getTxnMethod(),
            WireMessage.method(KVGrpc.getTxnMethod(), ServerCalls.asyncUnaryCall(this::transact)));
    return ServiceMethods.changed(
        KVGrpc.bindService(this),
        method -> large.getOrDefault(method.getMethodDescriptor(), method));
  }

  private void read(RangeRequest request, StreamObserver<WireMessage> observer) {
    Call<WireMessage> call = node.call(request, observer);
    GuardedCall<?, ?> guarded = GuardedCall.current();
    refusing(
        call,
        () -> {
          RangeQuery query = KvMessages.query(request);
          long revision = Math.max(0, request.getRevision());
          boolean keysOnly = request.getKeysOnly();
          node.scan(
              request.getSerializable(),
              Call.answerBy(node.requests.nowNanos()),
              Permit.read(query.range()),
              call,
              (view, header) -> {
                view.requireReached(revision);
                RangeResult range = view.range(query, revision);
                WireMessage response = RangeResponses.range(range, keysOnly, header);
                if (response.size() > maxResponseBytes
                    && query.isSequential()
                    && guarded.canSendParts()) {
                  PacedRange.Plan plan =
                      PacedRange.Plan.of(request, query, range, header, response.size());
                  throw new Call.ContinuationException(
                      () -> new PacedRange(node, call, guarded, plan).start());
                }
                return response.reading(keysOnly ? List.of() : range.entries());
              });
        });
  }

  private void stream(RangeRequest request, StreamObserver<WireMessage> observer) {
    RangeStream stream = new RangeStream(node, request, observer);
    refusing(stream, stream::start);
  }

  private void store(PutRequest request, StreamObserver<WireMessage> observer) {
    single(
        node.call(request, observer),
        () -> KvMessages.put(request),
        (result, header) -> RangeResponses.put((TxnResult.Stored) result, header));
  }

  private void remove(DeleteRangeRequest request, StreamObserver<WireMessage> observer) {
    single(
        node.call(request, observer),
        () -> KvMessages.remove(request),
        (result, header) -> RangeResponses.delete((TxnResult.Removed) result, header));
  }

  /** Runs a transaction of one operation. */
  private void single(
      Call<WireMessage> call,
      Supplier<TxnStep> operation,
      BiFunction<TxnResult, ResponseHeader, WireMessage> response) {

    refusing(
        call,
        () ->
            write(
                checked(new TxnBranches(List.of(), List.of(operation.get()), List.of()), call),
                call,
                (branch, header) -> response.apply(branch.results().get(0), header)));
  }

  private void transact(TxnRequest request, StreamObserver<WireMessage> observer) {
    Call<WireMessage> call = node.call(request, observer);
    refusing(
        call,
        () -> {
          TxnBranches branches = checkedBranches(request, call);
          if (branches.canWrite()) {
            write(branches, call, RangeResponses::transaction);
          } else {
            node.service.evaluate(
                EtcdNode.request(isSerializable(request), Call.answerBy(node.requests.nowNanos())),
                branches,
                call,
                node::header,
                (TxnResult.Branch result, ResponseHeader header) ->
                    RangeResponses.transaction(result, header).reading(result.entries()));
          }
        });
  }

  /**
   * Whether all operations are serializable ranges. etcd says the same of a transaction without
   * operations; here its conditions stay linearizable, since no client asked for less.
   */
  private static boolean isSerializable(TxnRequest request) {
    return request.getSuccessCount() + request.getFailureCount() > 0
        && Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
            .allMatch(operation -> operation.getRequestRange().getSerializable());
  }

  private void write(
      TxnBranches branches,
      Call<WireMessage> call,
      BiFunction<TxnResult.Branch, ResponseHeader, WireMessage> response) {
    node.service.transact(
        branches,
        Call.answerBy(node.requests.nowNanos()),
        call,
        done ->
            response
                .apply(done.result(), node.header(done.revision()))
                .reading(done.result().entries()));
  }

  /** This node may lag, so the limit on operations is checked later, on a current state. */
  private TxnBranches checkedBranches(TxnRequest request, Call<?> call) {
    try {
      int highest = node.machine.requestLimits().maxBatchOperations();
      return checked(KvMessages.branches(request, highest), call);
    } catch (StatusRuntimeException | Call.ContinuationException invalid) {
      // Of several faults, etcd reports too many operations first.
      KvMessages.branches(request, node.machine.limits().maxBatchOperations());
      throw invalid;
    }
  }

  private TxnBranches checked(TxnBranches branches, Call<?> call) {
    KvAnswer.Refused refused = TxnRules.refusalOf(branches, node.machine.requestLimits());
    if (refused != null) {
      // The log names the limit in force, which may be lower than the one checked here.
      KvAnswer.Refused inForce = TxnRules.refusalOf(branches, node.machine.limits());
      Refusal why =
          inForce != null && inForce.refusal().reason() == refused.refusal().reason()
              ? inForce.refusal()
              : refused.refusal();
      throw new Call.ContinuationException(() -> call.refuse(why, branches.span()));
    }
    return branches;
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
    Call<CompactionResponse> call = node.call(observer);
    node.write(
        // etcd accepts a first compaction at 0. Our history begins after index 1, so this drops
        // nothing either.
        new Compact(null, request.getRevision() == 0 ? 1 : request.getRevision()),
        Call.answerBy(node.requests.nowNanos()),
        call,
        done -> CompactionResponse.newBuilder().setHeader(node.header()).build());
  }

  /** Answers a malformed request with its error. */
  private static void refusing(Responder<?> responder, Runnable step) {
    try {
      step.run();
    } catch (StatusRuntimeException | Call.ContinuationException malformed) {
      responder.fail(malformed);
    }
  }
}
