package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.Compare;
import raftkv.proto.etcd.Compare.CompareTarget;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseKeepAliveRequest;
import raftkv.proto.etcd.LeaseLeasesRequest;
import raftkv.proto.etcd.LeaseRevokeRequest;
import raftkv.proto.etcd.LeaseTimeToLiveRequest;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchCreateRequest.FilterType;
import raftkv.proto.etcd.WatchRequest;

/**
 * Makes the program of a seed: 5 to 30 calls on few keys, so that they meet. Some requests are
 * wrong on purpose.
 */
final class ProgramGenerator {
  /** Percentage of the programs that compact, or use all keys. */
  private static final int ALONE = 3;

  /** Percentage of the programs that use elections and locks. */
  private static final int ELECTIONS = 2;

  private static final int LEASES = 3;
  private static final int UNKNOWN_LEASE = 9;
  private static final int MOST_OPERATIONS = 128;
  private static final int FIRST_CHOSEN_WATCH = 100;

  /** The longest time that etcd grants is 9,000,000,000 seconds. */
  private static final List<Long> SECONDS =
      List.of(600L, 3_600L, 9_000_000_000L, 9_000_000_001L, Long.MAX_VALUE);

  private static final List<Long> ODD_REVISIONS =
      List.of(-1L, WatchStream.FAR_REVISION, Long.MIN_VALUE, Long.MAX_VALUE);
  private static final List<Long> EXTREMES =
      List.of(Long.MIN_VALUE, -1L, (1L << 31) - 1, 1L << 31, (1L << 32) + 1, Long.MAX_VALUE);
  private static final List<Integer> LARGE_SIZES = List.of(17_000, 70_000, 300_000);

  static final List<ByteString> KEYS =
      bytes("a", "a\0", "aa", "ab", "a\u00ff", "b", "b\0", "\0", "\u00ff");

  static final List<ByteString> ENDS =
      bytes("aa", "ab", "a\u00ff", "b", "b", "c", "c", "\u00ff", "\u00ff\u00ff");

  private static final List<ByteString> VALUES = bytes("", "1", "2", "3", "10", "\0\u00ff");

  private final Random random;
  private final boolean isAlone;
  private final List<Step> steps = new ArrayList<>();
  private final List<Long> open = new ArrayList<>();
  private final Set<Long> cancelled = new HashSet<>();

  /** Compacting history that a watch still needs would be a race. */
  private boolean mayCompact = true;

  /**
   * Then no watch begins in the past: the revision after a write may be the compacted one, or lie
   * before it, because the gaps between revisions differ.
   */
  private boolean hasCompacted;

  private ProgramGenerator(long seed, boolean mustBeAlone) {
    // Random scrambles its seed too little: neighbours would begin alike.
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    isAlone = chance(ALONE) || mustBeAlone;
  }

  /** Returns the program of a seed, always the same one. */
  static Program generate(long seed) {
    ProgramGenerator generator = new ProgramGenerator(seed, false);
    return generator.chance(ELECTIONS)
        ? ElectionGenerator.generate(generator.random)
        : generator.program();
  }

  /** Returns a program without elections that has the server to itself. */
  static Program generateAlone(long seed) {
    return new ProgramGenerator(seed, true).program();
  }

  private Program program() {
    int length = 5 + random.nextInt(26);
    while (steps.size() < length) {
      addStep();
    }
    return new Program(List.copyOf(steps), isAlone);
  }

  private static List<ByteString> bytes(String... texts) {
    return List.of(texts).stream()
        .map(text -> ByteString.copyFrom(text, StandardCharsets.ISO_8859_1))
        .toList();
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private int next() {
    return steps.size() + 1;
  }

  private void add(String method, Message request) {
    steps.add(new Step(next(), method, request));
  }

  // Kept whole: one table of what a program consists of.
  private void addStep() {
    int kind = random.nextInt(isAlone && mayCompact ? 110 : 100);
    if (kind < 32) {
      add("Put", put(key()));
    } else if (kind < 50) {
      add("Range", range());
    } else if (kind < 57) {
      add("DeleteRange", delete(key(), end()));
    } else if (kind < 75) {
      add("Txn", txn(0, keys()));
    } else if (kind < 80) {
      long id = chance(70) ? Name.CHOSEN_LEASE.of(1 + random.nextInt(LEASES)) : 0;
      add("LeaseGrant", LeaseGrantRequest.newBuilder().setTTL(any(SECONDS)).setID(id).build());
    } else if (kind < 82) {
      add("LeaseRevoke", LeaseRevokeRequest.newBuilder().setID(lease()).build());
    } else if (kind < 85) {
      add(
          "LeaseTimeToLive",
          LeaseTimeToLiveRequest.newBuilder().setID(lease()).setKeys(chance(80)).build());
    } else if (kind < 86) {
      add("LeaseLeases", LeaseLeasesRequest.getDefaultInstance());
    } else if (kind < 88) {
      add("LeaseKeepAlive", LeaseKeepAliveRequest.newBuilder().setID(lease()).build());
    } else if (kind < 96) {
      addWatch();
    } else if (kind < 98) {
      add("Watch", cancel());
    } else if (kind < 100) {
      WatchRequest.Builder progress = WatchRequest.newBuilder();
      progress.getProgressRequestBuilder();
      add("Watch", progress.build());
    } else {
      hasCompacted = true;
      add(
          "Compact",
          CompactionRequest.newBuilder()
              .setRevision(chance(10) ? any(ODD_REVISIONS) : revision())
              .setPhysical(chance(50))
              .build());
    }
  }

  private void addWatch() {
    add("Watch", watch());
    if (chance(10)) {
      add(Step.HALF_CLOSE, WatchRequest.getDefaultInstance());
    }
  }

  private long orExtreme(long usual) {
    return chance(10) ? any(EXTREMES) : usual;
  }

  private ByteString value() {
    return chance(2) ? LargeValues.placeholder(any(LARGE_SIZES)) : any(VALUES);
  }

  private ByteString key() {
    return chance(2) ? ByteString.EMPTY : any(KEYS);
  }

  private ByteString end() {
    if (chance(40)) {
      return ByteString.EMPTY;
    }
    return isAlone && chance(30) ? ByteString.copyFrom(new byte[1]) : any(ENDS);
  }

  /** All keys in random order. Transactions take the next one, so that they are seldom refused. */
  private Deque<ByteString> keys() {
    List<ByteString> shuffled = new ArrayList<>(KEYS);
    Collections.shuffle(shuffled, random);
    return new ArrayDeque<>(shuffled);
  }

  private ByteString next(Deque<ByteString> keys) {
    return keys.isEmpty() || chance(8) ? key() : keys.pop();
  }

  /** A revision that the program has seen. */
  private long revision() {
    return Name.REVISION.of(random.nextInt(next()));
  }

  /**
   * Possibly the revision after one that the program has seen. As an upper bound, that would hold
   * for the next write only if no other program wrote in between.
   */
  private long lowerBound() {
    return chance(50) ? revision() : Name.LATER_REVISION.of(random.nextInt(next()));
  }

  private long lease() {
    int number = chance(90) ? 1 + random.nextInt(LEASES) : UNKNOWN_LEASE;
    return chance(75)
        ? Name.CHOSEN_LEASE.of(number)
        : Name.GRANTED_LEASE.of(random.nextInt(next()));
  }

  private PutRequest put(ByteString key) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(key).setPrevKv(chance(30));
    boolean keepsValue = chance(8);
    boolean keepsLease = chance(8);
    put.setIgnoreValue(keepsValue).setIgnoreLease(keepsLease);
    if (!keepsValue || chance(10)) {
      put.setValue(value());
    }
    if (keepsLease ? chance(10) : chance(20)) {
      put.setLease(lease());
    }
    return put.build();
  }

  private DeleteRangeRequest delete(ByteString key, ByteString end) {
    return DeleteRangeRequest.newBuilder()
        .setKey(key)
        .setRangeEnd(end)
        .setPrevKv(chance(50))
        .build();
  }

  private RangeRequest range() {
    RangeRequest.Builder range =
        RangeRequest.newBuilder()
            .setKey(key())
            .setRangeEnd(end())
            .setSerializable(chance(20))
            .setKeysOnly(chance(15))
            .setCountOnly(chance(10))
            .setMinModRevision(chance(85) ? 0 : orExtreme(lowerBound()))
            .setMaxModRevision(chance(85) ? 0 : orExtreme(revision()))
            .setMinCreateRevision(chance(85) ? 0 : orExtreme(lowerBound()))
            .setMaxCreateRevision(chance(85) ? 0 : orExtreme(revision()));
    if (chance(40)) {
      range.setLimit(orExtreme(random.nextInt(4)));
    }
    if (chance(30)) {
      range.setRevision(chance(8) ? any(ODD_REVISIONS) : revision());
    }
    if (chance(50)) {
      // Only known ones: others end an etcd before 3.6. Without an order, etcd applies the limit
      // first and then sorts what is left.
      int order = random.nextInt(3);
      int target = order == 0 && range.getLimit() > 0 ? 0 : random.nextInt(5);
      range.setSortOrderValue(order).setSortTargetValue(target);
    }
    return range.build();
  }

  /** Never at a negative revision: etcd then looks whether anything was ever compacted. */
  private RangeRequest rangeInTxn() {
    RangeRequest range = range();
    return range.getRevision() < 0 ? range.toBuilder().clearRevision().build() : range;
  }

  private TxnRequest txn(int depth, Deque<ByteString> keys) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = random.nextInt(3); i > 0; i--) {
      txn.addCompare(compare());
    }
    for (int i = random.nextInt(5); i > 0; i--) {
      txn.addSuccess(operation(depth, keys));
    }
    // The same key may be in both branches.
    Deque<ByteString> others = keys();
    for (int i = random.nextInt(4); i > 0; i--) {
      txn.addFailure(operation(depth, others));
    }
    if (chance(1)) {
      txn.addAllSuccess(
          Collections.nCopies(
              MOST_OPERATIONS + random.nextInt(2) - txn.getSuccessCount(),
              RequestOp.newBuilder().setRequestRange(rangeInTxn()).build()));
    }
    return txn.build();
  }

  private RequestOp operation(int depth, Deque<ByteString> keys) {
    RequestOp.Builder operation = RequestOp.newBuilder();
    int kind = random.nextInt(100);
    if (kind < 45) {
      operation.setRequestPut(put(next(keys)));
    } else if (kind < 75) {
      operation.setRequestRange(rangeInTxn());
    } else if (kind < 88) {
      // Never up to the last key: etcd does not see that a put overlaps with such a delete. If the
      // put then misses the value that it is to keep, etcd ends.
      ByteString end = chance(60) ? ByteString.EMPTY : any(ENDS);
      operation.setRequestDeleteRange(delete(next(keys), end));
    } else if (kind < 99 && depth < 2) {
      operation.setRequestTxn(txn(depth + 1, keys));
    }
    return operation.build();
  }

  private Compare compare() {
    CompareTarget target = CompareTarget.forNumber(random.nextInt(5));
    Compare.Builder compare =
        Compare.newBuilder()
            .setKey(key())
            .setTarget(target)
            .setResultValue(random.nextInt(4))
            .setRangeEnd(chance(25) ? end() : ByteString.EMPTY);
    if (chance(3)) {
      // Without an operand.
      return compare.build();
    }
    switch (target) {
      case VERSION -> compare.setVersion(orExtreme(random.nextInt(3)));
      case CREATE -> compare.setCreateRevision(chance(40) ? 0 : orExtreme(revision()));
      case MOD -> compare.setModRevision(chance(40) ? 0 : orExtreme(revision()));
      case VALUE -> compare.setValue(value());
      default ->
          compare.setLease(chance(40) ? 0 : Name.CHOSEN_LEASE.of(1 + random.nextInt(LEASES)));
    }
    return compare.build();
  }

  private WatchRequest watch() {
    WatchCreateRequest.Builder watch =
        WatchCreateRequest.newBuilder()
            .setKey(isAlone ? key() : any(KEYS))
            .setRangeEnd(end())
            .setPrevKv(chance(40))
            .setProgressNotify(chance(20))
            .setFragment(chance(10));
    if (chance(50) && !hasCompacted) {
      watch.setStartRevision(lowerBound());
    } else if (chance(8)) {
      watch.setStartRevision(any(ODD_REVISIONS));
    }
    for (int i = 0; i < 2; i++) {
      if (chance(10)) {
        watch.addFilters(FilterType.forNumber(random.nextInt(2)));
      }
    }
    // Possibly the id of an open watch. That of a cancelled one could get events of the old watch.
    int number = chance(70) ? next() : 1 + random.nextInt(next());
    long id = FIRST_CHOSEN_WATCH + (long) number;
    if (chance(20) && !cancelled.contains(id)) {
      watch.setWatchId(id);
    }
    mayCompact &= watch.getStartRevision() == 0 && !watch.getPrevKv();
    if (watch.getStartRevision() == 0) {
      open.add(watch.getWatchId() == 0 ? Name.WATCH.of(next()) : watch.getWatchId());
    }
    return WatchRequest.newBuilder().setCreateRequest(watch).build();
  }

  /**
   * Cancels a watch that began with its creation, or an unknown one. A watch that has to catch up
   * may be ended by the server at the same time.
   */
  private WatchRequest cancel() {
    long id = open.isEmpty() || chance(15) ? FIRST_CHOSEN_WATCH : any(open);
    open.remove(id);
    cancelled.add(id);
    WatchRequest.Builder cancel = WatchRequest.newBuilder();
    cancel.getCancelRequestBuilder().setWatchId(id);
    return cancel.build();
  }
}
