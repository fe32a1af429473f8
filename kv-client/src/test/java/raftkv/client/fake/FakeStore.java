package raftkv.client.fake;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.CompareAndSetRequest;
import raftkv.proto.kv.v1.CompareAndSetResponse;
import raftkv.proto.kv.v1.DeleteRangeRequest;
import raftkv.proto.kv.v1.DeleteRangeResponse;
import raftkv.proto.kv.v1.DeleteRequest;
import raftkv.proto.kv.v1.DeleteResponse;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.LeaseGrantRequest;
import raftkv.proto.kv.v1.LeaseGrantResponse;
import raftkv.proto.kv.v1.LeaseRevokeRequest;
import raftkv.proto.kv.v1.LeaseRevokeResponse;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.PutResponse;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.proto.kv.v1.TxnResponse;
import raftkv.proto.kv.v1.WatchEvent;

/** The shared state of a fake cluster. It keeps the first answer to each request id. */
public final class FakeStore {
  private final TreeMap<String, Entry> entries = new TreeMap<>();
  private final Map<String, Object> answers = new HashMap<>();
  private final List<String> applied = new ArrayList<>();
  private final Set<String> forgotten = new HashSet<>();

  /** The changes at each index, and the watches that are told of them. */
  private final TreeMap<Long, List<WatchEvent>> history = new TreeMap<>();

  private final List<FakeWatch> watches = new ArrayList<>();

  /** The time of each lease in milliseconds. Leases end only when a test says so. */
  private final TreeMap<Long, Long> leases = new TreeMap<>();

  private long index;
  private long oldestIndex = 1;

  /** The index of the last write. */
  public synchronized long index() {
    return index;
  }

  /** Raises the index, as if other clients had written. */
  public synchronized void skipTo(long to) {
    index = Math.max(index, to);
  }

  /** All applied writes as {@code clientId/seqNum}, in order. */
  public synchronized List<String> applied() {
    return List.copyOf(applied);
  }

  /** The entries in order. */
  public synchronized List<Entry> entries(String prefix) {
    return entries.values().stream().filter(e -> e.getKey().startsWith(prefix)).toList();
  }

  synchronized List<Entry> entries(FakeRange keys) {
    return entries.values().stream().filter(entry -> keys.contains(entry.getKey())).toList();
  }

  /** The entries after an index; 0 for the present ones. */
  synchronized List<Entry> entries(FakeRange keys, long atIndex) {
    if (atIndex == 0) {
      return entries(keys);
    }
    if (atIndex < oldestIndex) {
      throw Refusal.of(Status.Code.OUT_OF_RANGE, "COMPACTED")
          .with("oldest_index", oldestIndex)
          .exception();
    }
    TreeMap<String, Entry> past = new TreeMap<>(entries);
    for (List<WatchEvent> changes : history.tailMap(atIndex, false).descendingMap().values()) {
      for (WatchEvent change : changes) {
        String key = change.getEntry().getKey();
        if (change.hasPrevious()) {
          past.put(key, change.getPrevious());
        } else {
          past.remove(key);
        }
      }
    }
    return past.values().stream().filter(entry -> keys.contains(entry.getKey())).toList();
  }

  /** Deletes a key, as if another client had. Returns the index of that write. */
  public synchronized long deleteNow(String key) {
    index++;
    remove(key);
    tellWatches();
    return index;
  }

  /** Forgets the changes before an index. */
  public synchronized void compact(long oldest) {
    oldestIndex = oldest;
    history.headMap(oldest).clear();
  }

  /** Adds a watch, and tells it what it has missed. */
  synchronized void watch(FakeWatch watch) {
    watch.begin(index, oldestIndex);
    history.forEach(watch::tell);
    if (watch.request().getProgressIndex() > 0) {
      watch.mark(index);
    }
    watches.add(watch);
  }

  /** One entry. */
  public synchronized @Nullable Entry entry(String key) {
    return entries.get(key);
  }

  /** The stored answer to a request id. */
  public synchronized @Nullable Object answer(String clientId, long seqNum) {
    return answers.get(clientId + "/" + seqNum);
  }

  /** Makes the cluster forget what happened to a request id. */
  public synchronized void forget(String clientId, long seqNum) {
    forgotten.add(clientId + "/" + seqNum);
  }

  synchronized boolean hasForgotten(String clientId, long seqNum) {
    return forgotten.contains(clientId + "/" + seqNum);
  }

  synchronized PutResponse put(PutRequest request, ResponseHeader header) {
    return once(
        request.getClientId(),
        request.getSeqNum(),
        PutResponse.class,
        duplicate -> duplicate.toBuilder().setHeader(deduplicated(header)).build(),
        () -> {
          Entry.Builder value = Entry.newBuilder();
          if (request.hasBytesValue()) {
            value.setBytesValue(request.getBytesValue());
          } else {
            value.setValue(request.getValue());
          }
          Entry entry = store(request.getKey(), value);
          return PutResponse.newBuilder()
              .setHeader(header)
              .setModIndex(entry.getModIndex())
              .setCreateIndex(entry.getCreateIndex())
              .setVersion(entry.getVersion())
              .build();
        });
  }

  synchronized DeleteResponse delete(DeleteRequest request, ResponseHeader header) {
    return once(
        request.getClientId(),
        request.getSeqNum(),
        DeleteResponse.class,
        duplicate -> duplicate.toBuilder().setHeader(deduplicated(header)).build(),
        () -> {
          index++;
          Entry old = entries.get(request.getKey());
          boolean holds =
              old != null
                  && (!request.hasExpectedModIndex()
                      || request.getExpectedModIndex() == old.getModIndex());
          if (holds) {
            remove(request.getKey());
          }
          DeleteResponse.Builder answer =
              DeleteResponse.newBuilder()
                  .setHeader(header)
                  .setFound(old != null)
                  .setSucceeded(holds)
                  .setIndex(index);
          return old == null ? answer.build() : answer.setEntry(old).build();
        });
  }

  synchronized CompareAndSetResponse compareAndSet(
      CompareAndSetRequest request, ResponseHeader header) {
    return once(
        request.getClientId(),
        request.getSeqNum(),
        CompareAndSetResponse.class,
        duplicate -> duplicate.toBuilder().setHeader(deduplicated(header)).build(),
        () -> {
          Entry old = entries.get(request.getKey());
          boolean holds = holds(request, old);
          if (holds) {
            old = store(request.getKey(), Entry.newBuilder().setValue(request.getValue()));
          } else {
            index++;
          }
          CompareAndSetResponse.Builder answer =
              CompareAndSetResponse.newBuilder()
                  .setHeader(header)
                  .setSucceeded(holds)
                  .setIndex(index);
          return old == null ? answer.build() : answer.setEntry(old).build();
        });
  }

  synchronized TxnResponse txn(TxnRequest request, ResponseHeader header) {
    FakeTxn txn = new FakeTxn(this);
    if (!FakeTxn.canWrite(request)) {
      return txn.perform(request).setHeader(header).build();
    }
    return once(
        request.getClientId(),
        request.getSeqNum(),
        TxnResponse.class,
        duplicate -> duplicate.toBuilder().setHeader(deduplicated(header)).build(),
        () -> {
          index++;
          return txn.perform(request).setHeader(header).setIndex(index).build();
        });
  }

  synchronized DeleteRangeResponse deleteRange(DeleteRangeRequest request, ResponseHeader header) {
    return once(
        request.getClientId(),
        request.getSeqNum(),
        DeleteRangeResponse.class,
        duplicate -> duplicate.toBuilder().setHeader(deduplicated(header)).build(),
        () -> {
          index++;
          List<Entry> deleted =
              entries(FakeRange.of(request.getPrefix(), request.getFrom(), request.getTo()));
          deleted.forEach(entry -> remove(entry.getKey()));
          return DeleteRangeResponse.newBuilder()
              .setHeader(header)
              .setDeleted(deleted.size())
              .setIndex(index)
              .build();
        });
  }

  synchronized LeaseGrantResponse grant(LeaseGrantRequest request, ResponseHeader header) {
    return once(
        request.getClientId(),
        request.getSeqNum(),
        LeaseGrantResponse.class,
        duplicate -> duplicate.toBuilder().setHeader(deduplicated(header)).build(),
        () -> {
          index++;
          return LeaseGrantResponse.newBuilder()
              .setHeader(header)
              .setLeaseId(grant(request.getTtlMs()))
              .setTtlMs(request.getTtlMs())
              .setIndex(index)
              .build();
        });
  }

  synchronized LeaseRevokeResponse revoke(LeaseRevokeRequest request, ResponseHeader header) {
    return once(
        request.getClientId(),
        request.getSeqNum(),
        LeaseRevokeResponse.class,
        duplicate -> duplicate.toBuilder().setHeader(deduplicated(header)).build(),
        () ->
            LeaseRevokeResponse.newBuilder()
                .setHeader(header)
                .setDeleted(endLease(checkLease(request.getLeaseId())))
                .setIndex(index)
                .build());
  }

  /** Creates a lease and returns its id. */
  long grant(long ttlMillis) {
    long id = 0x100 + index;
    leases.put(id, ttlMillis);
    return id;
  }

  /** Returns the lease if there is one. */
  synchronized long checkLease(long id) {
    if (!leases.containsKey(id)) {
      throw Refusal.of(Status.Code.NOT_FOUND, "LEASE_NOT_FOUND", "NOT_APPLIED").exception();
    }
    return id;
  }

  /** The time of a lease in milliseconds. */
  synchronized long ttlMillis(long id) {
    return leases.getOrDefault(checkLease(id), 0L);
  }

  /** The leases that there are. */
  public synchronized List<Long> leases() {
    return List.copyOf(leases.keySet());
  }

  /** Ends a lease, as its time does. Returns how many keys were deleted. */
  public synchronized long endLease(long id) {
    index++;
    leases.remove(id);
    List<Entry> keys = entries.values().stream().filter(entry -> entry.getLeaseId() == id).toList();
    keys.forEach(entry -> remove(entry.getKey()));
    tellWatches();
    return keys.size();
  }

  private static boolean holds(CompareAndSetRequest request, @Nullable Entry old) {
    return switch (request.getConditionCase()) {
      case EXPECTED_ABSENT -> old == null;
      case EXPECTED_MOD_INDEX -> old != null && old.getModIndex() == request.getExpectedModIndex();
      case EXPECTED_VALUE ->
          old != null && old.hasValue() && old.getValue().equals(request.getExpectedValue());
      case EXPECTED_BYTES_VALUE ->
          old != null
              && old.hasBytesValue()
              && old.getBytesValue().equals(request.getExpectedBytesValue());
      case CONDITION_NOT_SET -> false;
    };
  }

  private Entry store(String key, Entry.Builder value) {
    index++;
    return set(key, value);
  }

  /** Stores a value at the present index. */
  Entry set(String key, Entry.Builder value) {
    Entry old = entries.get(key);
    Entry entry =
        value
            .setKey(key)
            .setCreateIndex(old == null ? index : old.getCreateIndex())
            .setModIndex(index)
            .setVersion(old == null ? 1 : old.getVersion() + 1)
            .build();
    entries.put(key, entry);
    record(WatchEvent.newBuilder().setEntry(entry), old);
    return entry;
  }

  /** Deletes a key at the present index. */
  void remove(String key) {
    Entry old = entries.remove(key);
    Entry.Builder deleted = Entry.newBuilder().setKey(key).setModIndex(index);
    record(WatchEvent.newBuilder().setDeleted(true).setEntry(deleted), old);
  }

  private void record(WatchEvent.Builder change, @Nullable Entry previous) {
    WatchEvent event = previous == null ? change.build() : change.setPrevious(previous).build();
    history.computeIfAbsent(index, at -> new ArrayList<>()).add(event);
  }

  private void tellWatches() {
    List<WatchEvent> changes = history.get(index);
    if (changes != null) {
      watches.forEach(watch -> watch.tell(index, changes));
    }
  }

  private <A> A once(
      String clientId,
      long seqNum,
      Class<A> type,
      Function<A, A> asDuplicate,
      java.util.function.Supplier<A> apply) {
    String id = clientId + "/" + seqNum;
    Object first = clientId.isEmpty() ? null : answers.get(id);
    if (first != null) {
      return asDuplicate.apply(type.cast(first));
    }
    A answer = apply.get();
    applied.add(id);
    answers.put(id, answer);
    tellWatches();
    return answer;
  }

  private static ResponseHeader deduplicated(ResponseHeader header) {
    return header.toBuilder().setDeduplicated(true).build();
  }
}
