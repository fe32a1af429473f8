package raftkv.e2e.cluster;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import raftkv.bench.grpc.Channels;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;

/**
 * Many clients of one node, in a process of their own. They connect and watch one key, get its
 * event, all read it at once, and disconnect together when the process ends.
 */
public final class WatchingCrowd {
  private static final int CONNECTING_AT_ONCE = 2_000;
  private static final ByteString KEY = ByteString.copyFromUtf8("crowd");

  private WatchingCrowd() {}

  /** Arguments: number of clients, directory of their certificate, and the node's endpoint. */
  public static void main(String[] arguments) throws Exception {
    int count = Integer.parseInt(arguments[0]);
    Channels channels = new Channels(Path.of(arguments[1]));
    List<Channel> clients = new ArrayList<>();
    Semaphore connecting = new Semaphore(CONNECTING_AT_ONCE);
    CountDownLatch notified = new CountDownLatch(count);
    while (clients.size() < count) {
      connecting.acquire();
      clients.add(channels.open(arguments[2]));
      watch(clients.getLast(), connecting, notified);
    }
    connecting.acquire(CONNECTING_AT_ONCE);

    KVGrpc.newBlockingStub(clients.get(0)).put(PutRequest.newBuilder().setKey(KEY).build());
    notified.await();

    RangeRequest read = RangeRequest.newBuilder().setKey(KEY).build();
    var reads = clients.stream().map(client -> KVGrpc.newFutureStub(client).range(read)).toList();
    long found = 0;
    for (var response : reads) {
      found += response.get().getCount();
    }
    System.out.println(found + " clients were served");
    Runtime.getRuntime().halt(0);
  }

  private static void watch(Channel client, Semaphore connecting, CountDownLatch notified) {
    StreamObserver<WatchResponse> responses =
        new StreamObserver<>() {
          @Override
          public void onNext(WatchResponse response) {
            if (response.getCreated()) {
              connecting.release();
            } else {
              notified.countDown();
            }
          }

          @Override
          public void onError(Throwable failure) {
            System.out.println("a watch failed: " + failure);
            Runtime.getRuntime().halt(1);
          }

          @Override
          public void onCompleted() {
            onError(new IllegalStateException("the node has ended it"));
          }
        };
    var create = WatchCreateRequest.newBuilder().setKey(KEY);
    WatchGrpc.newStub(client)
        .withWaitForReady()
        .watch(responses)
        .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
  }
}
