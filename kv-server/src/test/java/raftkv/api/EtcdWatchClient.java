package raftkv.api;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import raftkv.proto.etcd.Event;
import raftkv.proto.etcd.WatchCancelRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchProgressRequest;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;

/** A stream of etcd's Watch that reads as many messages as the test says. */
final class EtcdWatchClient extends ClientCall.Listener<WatchResponse> {
  final List<WatchResponse> messages = new ArrayList<>();
  final ClientCall<WatchRequest, WatchResponse> call;
  Status status;

  EtcdWatchClient(Channel channel, int toRead) {
    this(channel, toRead, new Metadata());
  }

  EtcdWatchClient(Channel channel, int toRead, Metadata headers) {
    call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    call.start(this, headers);
    call.request(toRead);
  }

  EtcdWatchClient create(WatchCreateRequest.Builder watch) {
    return create(1, watch);
  }

  EtcdWatchClient create(int copies, WatchCreateRequest.Builder watch) {
    for (int i = 0; i < copies; i++) {
      call.sendMessage(WatchRequest.newBuilder().setCreateRequest(watch).build());
    }
    return this;
  }

  void cancel(long id) {
    call.sendMessage(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build());
  }

  void requestProgress() {
    call.sendMessage(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
  }

  List<Event> events() {
    return messages.stream().flatMap(message -> message.getEventsList().stream()).toList();
  }

  /** Unlike the events, these are short enough for the message of a failed assertion. */
  List<Long> revisions() {
    return events().stream().map(event -> event.getKv().getModRevision()).toList();
  }

  /** The revision in the header of each message. */
  List<Long> headers() {
    return messages.stream().map(message -> message.getHeader().getRevision()).toList();
  }

  WatchResponse last() {
    return messages.getLast();
  }

  @Override
  public void onMessage(WatchResponse message) {
    messages.add(message);
  }

  @Override
  public void onClose(Status last, Metadata trailers) {
    status = last;
  }
}
