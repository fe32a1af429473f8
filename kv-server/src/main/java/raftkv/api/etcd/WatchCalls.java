package raftkv.api.etcd;

import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import raftkv.api.ApiServer;
import raftkv.api.ServiceMethods;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;

/** etcd's service Watch. Each call is a {@link WatchStream}. */
final class WatchCalls implements WatchGrpc.AsyncService, BindableService {
  private final EtcdNode node;
  private final ApiServer.Shared shared;
  private final CutOffWatches cutOff;
  private final WatchEvents events = new WatchEvents();

  WatchCalls(EtcdNode node, ApiServer.Shared shared, CutOffWatches cutOff) {
    this.cutOff = cutOff;
    this.node = node;
    this.shared = shared;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return ServiceMethods.changed(
        WatchGrpc.bindService(this),
        _ -> WireMessage.method(WatchGrpc.getWatchMethod(), this::start));
  }

  private ServerCall.Listener<WatchRequest> start(
      ServerCall<WatchRequest, WireMessage> call, Metadata headers) {
    return ServerCalls.asyncBidiStreamingCall(
            (StreamObserver<WireMessage> responses) -> open(responses, headers))
        .startCall(call, headers);
  }

  private StreamObserver<WatchRequest> open(
      StreamObserver<WireMessage> responses, Metadata headers) {
    var call = (ServerCallStreamObserver<WireMessage>) responses;
    WatchStream stream = new WatchStream(node, shared, events, call, cutOff::remove);
    cutOff.addIfMovable(stream, headers);
    return stream;
  }
}
