package raftkv.bench.controlplane;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import raftkv.bench.pressure.Bulk;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.RangeRequest;

/**
 * The keys of the workload, numbered from 0 in key order, with the last acknowledged revision and
 * version of each. A value is a slice of a random pool, chosen by key and version: it costs nothing
 * to make, does not compress, and can be checked. Thread-safe.
 */
final class Pods {
  static final ByteString FROM = ByteString.copyFromUtf8("/registry/pods/");
  static final ByteString TO = ByteString.copyFromUtf8("/registry/pods0");

  private static final ByteString TEMPLATE =
      ByteString.copyFromUtf8("/registry/pods/ns-000000/pod-000");
  private static final ByteString POOL = Bulk.value(16 << 20);

  final int valueBytes;
  private long[] revisions = new long[0];
  private int[] versions = new int[0];
  private int count;
  private long newestRevision;
  private long replacedBytes;

  Pods(int valueBytes) {
    this.valueBytes = valueBytes;
  }

  static ByteString key(int number) {
    byte[] key = TEMPLATE.toByteArray();
    for (int at = key.length - 1, rest = number; rest > 0; at--) {
      if (key[at] == '0') {
        key[at] = (byte) ('0' + rest % 10);
        rest /= 10;
      }
    }
    return UnsafeByteOperations.unsafeWrap(key);
  }

  /** A request for the keys from one number, inclusive, to another. */
  static RangeRequest.Builder range(int from, int to) {
    return RangeRequest.newBuilder().setKey(key(from)).setRangeEnd(key(to));
  }

  ByteString value(int number, long version) {
    int offset =
        new SplittableRandom(version << Integer.SIZE | number).nextInt(POOL.size() - valueBytes);
    return POOL.substring(offset, offset + valueBytes);
  }

  /** The number of keys before the first one that is not known to exist. */
  synchronized int count() {
    while (version(count) > 0) {
      count++;
    }
    return count;
  }

  synchronized long revision(int number) {
    return number < revisions.length ? revisions[number] : 0;
  }

  synchronized int version(int number) {
    return number < versions.length ? versions[number] : 0;
  }

  synchronized long newestRevision() {
    return newestRevision;
  }

  /** The total size of the values that this process has overwritten. */
  synchronized long replacedBytes() {
    return replacedBytes;
  }

  /** Records the state of a key, unless a newer one is known. */
  synchronized void record(int number, long revision, long version) {
    if (number >= versions.length) {
      versions = Arrays.copyOf(versions, number + number / 2 + 1);
      revisions = Arrays.copyOf(revisions, versions.length);
    }
    if (version >= versions[number]) {
      replacedBytes += versions[number] == 0 ? 0 : (version - versions[number]) * valueBytes;
      versions[number] = Math.toIntExact(version);
      revisions[number] = revision;
      newestRevision = Math.max(newestRevision, revision);
    }
  }

  /** Forgets the keys from this number on. */
  synchronized void truncate(int number) {
    versions = Arrays.copyOf(versions, number);
    revisions = Arrays.copyOf(revisions, number);
    count = Math.min(count, number);
  }

  /**
   * Throws unless the entry is that key, with at least that version and the value of its version.
   */
  void check(int number, long leastVersion, KeyValue found) {
    String problem;
    if (!found.getKey().equals(key(number))) {
      problem = " is missing";
    } else if (found.getVersion() < leastVersion) {
      problem = " has lost its acknowledged version " + leastVersion;
    } else if (!found
        .getValue()
        .asReadOnlyByteBuffer()
        .equals(value(number, found.getVersion()).asReadOnlyByteBuffer())) {
      problem = " has a wrong value at version " + found.getVersion();
    } else {
      return;
    }
    throw new IllegalStateException(key(number).toStringUtf8() + problem);
  }

  synchronized void save(Path file) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES + count() * (Long.BYTES + Integer.BYTES));
    bytes.putInt(valueBytes);
    for (int number = 0; number < count; number++) {
      bytes.putLong(revisions[number]).putInt(versions[number]);
    }
    Files.write(file, bytes.array());
  }

  static Pods read(Path file) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    Pods pods = new Pods(bytes.getInt());
    for (int number = 0; bytes.hasRemaining(); number++) {
      pods.record(number, bytes.getLong(), bytes.getInt());
    }
    return pods;
  }
}
