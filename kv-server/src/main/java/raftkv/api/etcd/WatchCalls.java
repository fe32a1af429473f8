package raftkv.api.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import raftkv.api.ApiServer;
import raftkv.proto.etcd.Event;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;
import raftkv.service.watch.EventCache;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;

/** etcd's service Watch. Each call is a {@link WatchStream}; all share their events. */
final class WatchCalls extends WatchGrpc.WatchImplBase {
  private final EtcdNode node;
  private final ApiServer.Shared shared;
  private final EventCache<Event> events = new EventCache<>(WatchCalls::event);

  WatchCalls(EtcdNode node, ApiServer.Shared shared) {
    this.node = node;
    this.shared = shared;
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
    return new WatchStream(
        node, shared, events, (ServerCallStreamObserver<WatchResponse>) responses);
  }

  private static Event event(History.Change change, boolean withPrevious) {
    Event.Builder event = Event.newBuilder();
    KvEntry before = change.before();
    if (before != null && withPrevious) {
      event.setPrevKv(KvMessages.entry(before));
    }
    KvEntry after = change.after();
    if (after != null) {
      return event.setKv(KvMessages.entry(after)).build();
    }
    ByteString key = UnsafeByteOperations.unsafeWrap(change.key());
    return event
        .setType(Event.EventType.DELETE)
        .setKv(KeyValue.newBuilder().setKey(key).setModRevision(change.index()))
        .build();
  }
}
