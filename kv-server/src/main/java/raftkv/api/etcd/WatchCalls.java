package raftkv.api.etcd;

import io.grpc.BindableService;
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
  private final WatchEvents events = new WatchEvents();

  WatchCalls(EtcdNode node, ApiServer.Shared shared) {
    this.node = node;
    this.shared = shared;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return ServiceMethods.changed(
        WatchGrpc.bindService(this),
        onlyMethod ->
            WireMessage.method(
                WatchGrpc.getWatchMethod(), ServerCalls.asyncBidiStreamingCall(this::open)));
  }

  private StreamObserver<WatchRequest> open(StreamObserver<WireMessage> responses) {
    return new WatchStream(node, shared, events, (ServerCallStreamObserver<WireMessage>) responses);
  }
}
