package raftkv.api.kv;

import com.google.protobuf.MessageLite;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.util.HashMap;
import java.util.Map;
import raftkv.api.Call;
import raftkv.api.ServiceMethods;
import raftkv.node.contract.Requests;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineResponse;
import raftkv.proto.kv.v1.WatchResponse;

/** The data service. */
final class KvCalls implements BindableService {
  private static final MethodDescriptor<PipelineFrame, PipelineResponse> PIPELINE =
      KvServiceGrpc.getPipelineMethod().toBuilder(
              PipelineFrame.MARSHALLER, KvServiceGrpc.getPipelineMethod().getResponseMarshaller())
          .build();

  private final Requests requests;
  private final DataRequests data;
  private final Pipelines pipelines;
  private final WatchStreams watches;

  KvCalls(Requests requests, DataRequests data, Pipelines pipelines, WatchStreams watches) {
    this.requests = requests;
    this.data = data;
    this.pipelines = pipelines;
    this.watches = watches;
  }

  @Override
  public ServerServiceDefinition bindService() {
    Map<MethodDescriptor<?, ?>, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
    for (DataMethod<?, ?> method : DataMethods.ALL) {
      methods.put(method.descriptor, unary(method));
    }
    // PipelineFrame reads a message even if one of its calls cannot be parsed. The generated parser
    // would end the stream.
    methods.put(
        KvServiceGrpc.getPipelineMethod(),
        ServerMethodDefinition.create(
            PIPELINE,
            ServerCalls.asyncBidiStreamingCall(
                answers -> pipelines.open((ServerCallStreamObserver<PipelineResponse>) answers))));
    methods.put(
        KvServiceGrpc.getWatchMethod(),
        ServerMethodDefinition.create(
            KvServiceGrpc.getWatchMethod(),
            ServerCalls.asyncServerStreamingCall((request, responses) ->
                watches.open(request, (ServerCallStreamObserver<WatchResponse>) responses))));
    return ServiceMethods.changed(
        KvServiceGrpc.bindService(new KvServiceGrpc.AsyncService() {}),
        method -> methods.getOrDefault(method.getMethodDescriptor(), method));
  }

  private <Q extends MessageLite, A extends MessageLite> ServerMethodDefinition<Q, A> unary(
      DataMethod<Q, A> method) {
    return ServerMethodDefinition.create(
        method.descriptor,
        ServerCalls.asyncUnaryCall((request, observer) ->
            data.begin(
                method,
                request,
                Call.answerBy(requests.nowNanos()),
                data.call(request, observer))));
  }
}
