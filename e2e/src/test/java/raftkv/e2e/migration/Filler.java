package raftkv.e2e.migration;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnRequest;

/** Creates, overwrites and deletes keys in an etcd until its database has a given size. */
final class Filler {
  private static final int LEASES = 1_000;
  private static final int MIN_TTL_SECONDS = 86_400;
  private static final int MAX_TXN_OPERATIONS = 100;

  /** With one more value of the largest size, a transaction stays below etcd's 1.5 MiB. */
  private static final int FULL_TXN_BYTES = 400_000;

  private final Store etcd;
  private final SplittableRandom random = new SplittableRandom(1);
  private final long[] leases = new long[LEASES];
  private int created;
  private int overwrites;
  private int deletes;

  Filler(Store etcd) {
    this.etcd = etcd;
  }

  /** Compacts once, a quarter of the way, so that etcd also reuses pages. Returns a summary. */
  String fill(long databaseBytes) {
    for (int i = 0; i < LEASES; i++) {
      leases[i] = etcd.grantLease(MIN_TTL_SECONDS + i);
    }
    etcd.compact(writeUntil(databaseBytes / 4));
    long revision = writeUntil(databaseBytes);
    return String.format(
        Locale.ROOT,
        "%,d new keys, %,d overwrites and %,d deletes in %,d revisions",
        created,
        overwrites,
        deletes,
        revision);
  }

  /** Returns the last revision. */
  private long writeUntil(long databaseBytes) {
    long revision;
    do {
      revision = etcd.commit(nextTxn());
    } while (etcd.databaseBytes() < databaseBytes);
    return revision;
  }

  private TxnRequest nextTxn() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    Set<Integer> changed = new HashSet<>();
    int bytes = 0;
    while (txn.getSuccessCount() < MAX_TXN_OPERATIONS && bytes < FULL_TXN_BYTES) {
      RequestOp operation = nextOperation(changed);
      txn.addSuccess(operation);
      bytes += operation.getSerializedSize();
    }
    return txn.build();
  }

  /** A transaction may change each key only once. An overwrite may also revive a deleted key. */
  private RequestOp nextOperation(Set<Integer> changed) {
    int percentile = random.nextInt(100);
    int old = random.nextInt(Math.max(1, created));
    if (percentile < 70 || created == 0 || !changed.add(old)) {
      changed.add(created);
      return put(Store.key(created++));
    }
    if (percentile < 90) {
      overwrites++;
      return put(Store.key(old));
    }
    deletes++;
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(Store.key(old)))
        .build();
  }

  /** Half of the values are small enough for the heap, and a few have up to 1 MB. */
  private RequestOp put(ByteString key) {
    int maxBytes = random.nextInt(1_000) == 0 ? 1_000_000 : random.nextBoolean() ? 512 : 8_192;
    byte[] value = new byte[random.nextInt(maxBytes)];
    random.nextBytes(value);
    long lease = random.nextInt(10) == 0 ? leases[random.nextInt(LEASES)] : 0;
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(key)
                .setValue(UnsafeByteOperations.unsafeWrap(value))
                .setLease(lease))
        .build();
  }
}
