package cache;

import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import raftkv.client.ClientConfig;
import raftkv.client.Compare;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.TlsConfig;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.Watch;
import raftkv.client.WatchOptions;
import raftkv.proto.etcd.Compare.CompareTarget;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;

/**
 * Sends the common requests of both APIs to three nodes, while each of the first two leads in turn.
 * The cache records only which methods ran, so the proportions do not matter (ADR 41).
 *
 * <pre>java Training.java CERTIFICATE_DIRECTORY ADDRESS...</pre>
 *
 * <p>The addresses are those of node 1, its client port, and nodes 2 and 3.
 */
final class Training {
  private static final int CLIENTS = 8;
  private static final int ROUNDS = 12;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** One value stays in memory, and the other goes to disk. */
  private static final List<String> VALUES = List.of("v".repeat(100), "v".repeat(3_000));

  private Training() {}

  public static void main(String[] arguments)
      throws IOException, InterruptedException, ExecutionException {
    Path files = Path.of(arguments[0]);
    TlsConfig tls =
        TlsConfig.of(files.resolve("ca.crt"), files.resolve("tls.crt"), files.resolve("tls.key"));
    ChannelCredentials credentials =
        TlsChannelCredentials.newBuilder()
            .trustManager(tls.authority().toFile())
            .keyManager(files.resolve("tls.crt").toFile(), files.resolve("tls.key").toFile())
            .build();
    List<String> addresses = List.of(arguments).subList(1, arguments.length);
    List<String> members = List.of(addresses.get(0), addresses.get(2), addresses.get(3));
    ExecutorService threads = Executors.newCachedThreadPool();
    try (KvClient client =
        KvClient.connect(ClientConfig.of(members).withTls(tls).withTimeout(TIMEOUT))) {
      for (int leader : List.of(2, 1)) {
        client.cluster().transferLeadership(leader).get();
        List<Callable<Long>> jobs = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
          String prefix = leader + "/" + i + "/";
          String address = addresses.get(i % addresses.size());
          jobs.add(() -> useNativeApi(client, "native/" + prefix));
          jobs.add(() -> useEtcdApi(address, credentials, "etcd/" + prefix));
        }
        long index = 0;
        for (Future<Long> job : threads.invokeAll(jobs)) {
          index = Math.max(index, job.get());
        }
        client.cluster().compact(index).get();
        client.cluster().snapshot(0, TIMEOUT).get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  /** Returns the index of a recent write. */
  private static long useNativeApi(KvClient client, String prefix) throws InterruptedException {
    long index = client.putWithTtl(prefix, "", Duration.ofSeconds(2)).modIndex();
    try (Watch watch = client.watch(KeyRange.prefix(prefix), WatchOptions.from(index))) {
      for (int round = 0; round < ROUNDS; round++) {
        String key = prefix + round;
        String value = VALUES.get(round % VALUES.size());
        index = client.put(key, value).modIndex();
        client.txn(Txn.when(Compare.value(key, value)).then(TxnOperation.put(key, value)));
        client.get(key);
        client.list(PageRequest.of(prefix), ReadMode.LINEARIZABLE);
        client.delete(prefix + round / 2);
        watch.next(TIMEOUT);
      }
    }
    return index;
  }

  /** Returns the index of a recent write. */
  private static long useEtcdApi(String address, ChannelCredentials credentials, String prefix)
      throws StatusException, InterruptedException {
    ManagedChannel channel = Grpc.newChannelBuilder(address, credentials).build();
    try {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT);
      RangeRequest all =
          RangeRequest.newBuilder().setKey(bytes(prefix)).setRangeEnd(bytes(prefix + "~")).build();
      WatchRequest.Builder create = WatchRequest.newBuilder();
      create.getCreateRequestBuilder().setKey(all.getKey()).setRangeEnd(all.getRangeEnd());
      create.getCreateRequestBuilder().setPrevKv(true);
      BlockingClientCall<WatchRequest, WatchResponse> watch =
          WatchGrpc.newBlockingV2Stub(channel).withDeadlineAfter(TIMEOUT).watch();
      watch.write(create.build());
      watch.read();
      LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(TIMEOUT.toSeconds()).build();
      long lease = LeaseGrpc.newBlockingStub(channel).leaseGrant(grant).getID();
      long index = 0;
      for (int round = 0; round < ROUNDS; round++) {
        ByteString key = bytes(prefix + round);
        PutRequest.Builder put = PutRequest.newBuilder().setKey(key);
        put.setValue(bytes(VALUES.get(round % VALUES.size()))).setLease(round % 3 == 0 ? lease : 0);
        index = kv.put(put.build()).getHeader().getRevision();
        kv.txn(update(put, index));
        kv.txn(update(put, 0));
        kv.range(RangeRequest.newBuilder().setKey(key).build());
        kv.range(all);
        kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(prefix + round / 2)).build());
        watch.read();
      }
      return index;
    } finally {
      channel.shutdownNow();
    }
  }

  /** A put that depends on the key's last change, and otherwise a get. */
  private static TxnRequest update(PutRequest.Builder put, long revision) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addCompareBuilder()
        .setKey(put.getKey())
        .setTarget(CompareTarget.MOD)
        .setModRevision(revision);
    txn.addSuccessBuilder().setRequestPut(put);
    txn.addFailureBuilder().getRequestRangeBuilder().setKey(put.getKey());
    return txn.build();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
