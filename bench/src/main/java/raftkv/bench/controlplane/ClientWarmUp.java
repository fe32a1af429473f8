package raftkv.bench.controlplane;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.TxnResponse;

/**
 * Loads and compiles the client's code against a stub, so that the first system does not pay for
 * it.
 */
final class ClientWarmUp extends KVGrpc.KVImplBase {
  private static final int WRITES = 3_000;

  private ClientWarmUp() {}

  static void run(int valueBytes) throws IOException {
    Server stub =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .directExecutor()
            .addService(new ClientWarmUp())
            .build()
            .start();
    try (Client client = new Client(List.of("127.0.0.1:" + stub.getPort()));
        Writers writers = Writers.creating(client, new Pods(valueBytes), WRITES, 1)) {
      writers.done.orTimeout(1, TimeUnit.MINUTES).join();
    } finally {
      stub.shutdownNow();
    }
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> response) {
    response.onNext(TxnResponse.newBuilder().setSucceeded(true).build());
    response.onCompleted();
  }
}
