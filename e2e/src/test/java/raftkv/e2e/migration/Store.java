package raftkv.e2e.migration;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Locale;
import raftkv.bench.grpc.Channels;
import raftkv.bench.grpc.Unary;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseLeasesRequest;
import raftkv.proto.etcd.LeaseStatus;
import raftkv.proto.etcd.LeaseTimeToLiveRequest;
import raftkv.proto.etcd.LeaseTimeToLiveResponse;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.StatusRequest;
import raftkv.proto.etcd.TxnRequest;

/**
 * Blocking calls to a server of etcd's API. Keys are spread over directories, so that each fits
 * into one response.
 */
final class Store {
  static final int DIRECTORIES = 1_000;
  private static final int WINDOW_BYTES = 4 << 20;
  private static final int TIMEOUT_SECONDS = 120;

  private final ManagedChannel channel;

  Store(Channels channels, String endpoint) {
    channel = channels.openForLargeResponses(endpoint, WINDOW_BYTES);
  }

  static ByteString key(int number) {
    return ByteString.copyFromUtf8(directoryName(number % DIRECTORIES) + "/" + number);
  }

  private static String directoryName(int directory) {
    return String.format(Locale.ROOT, "/import/%03d", directory);
  }

  List<KeyValue> list(int directory) {
    String name = directoryName(directory);
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(name + "/"))
            .setRangeEnd(ByteString.copyFromUtf8(name + "0"))
            .build();
    return call(KVGrpc.getRangeMethod(), request).getKvsList();
  }

  /** Counts all keys, including any outside the directories. */
  long count() {
    ByteString all = ByteString.copyFrom(new byte[1]);
    RangeRequest request =
        RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setCountOnly(true).build();
    return call(KVGrpc.getRangeMethod(), request).getCount();
  }

  /** Returns the transaction's revision. */
  long commit(TxnRequest txn) {
    return call(KVGrpc.getTxnMethod(), txn).getHeader().getRevision();
  }

  void compact(long revision) {
    call(KVGrpc.getCompactMethod(), CompactionRequest.newBuilder().setRevision(revision).build());
  }

  long databaseBytes() {
    return call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()).getDbSize();
  }

  long grantLease(long ttlSeconds) {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
    return call(LeaseGrpc.getLeaseGrantMethod(), request).getID();
  }

  List<Long> leaseIds() {
    return call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .sorted()
        .toList();
  }

  LeaseTimeToLiveResponse lease(long id) {
    return call(
        LeaseGrpc.getLeaseTimeToLiveMethod(),
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
  }

  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return Unary.send(channel, method, request, TIMEOUT_SECONDS).join();
  }
}
