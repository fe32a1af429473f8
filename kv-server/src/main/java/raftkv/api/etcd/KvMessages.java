package raftkv.api.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.List;
import raftkv.net.inbound.ReceivedBytes;
import raftkv.proto.etcd.Compare;
import raftkv.proto.etcd.Compare.TargetUnionCase;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RangeRequest.SortOrder;
import raftkv.proto.etcd.RangeRequest.SortTarget;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnRequest;
import raftkv.raft.Bytes;
import raftkv.state.model.Compare.Property;
import raftkv.state.model.Compare.Relation;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeQuery.By;
import raftkv.state.model.RangeQuery.Content;
import raftkv.state.model.RangeQuery.Filter;
import raftkv.state.model.RangeQuery.Order;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;
import raftkv.state.model.ValueKind;

/** Translates the messages of etcd's service KV. A malformed request throws its error. */
final class KvMessages {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private KvMessages() {}

  /** The range that a key and an end mean. An end of one zero byte stands for none. */
  static KeyRange keys(ByteString key, ByteString end) {
    if (key.isEmpty()) {
      throw EtcdErrors.EMPTY_KEY.status();
    }
    Bytes from = Bytes.wrap(key.toByteArray());
    if (end.isEmpty()) {
      return KeyRange.only(from);
    }
    return KeyRange.between(from, end.equals(ZERO) ? null : Bytes.wrap(end.toByteArray()));
  }

  static RangeQuery query(RangeRequest request) {
    KeyRange keys = keys(request.getKey(), request.getRangeEnd());
    Content content =
        request.getCountOnly()
            ? Content.COUNT
            : request.getKeysOnly() ? Content.KEYS : Content.ENTRIES;
    Filter filter =
        new Filter(
            Math.max(0, request.getMinModRevision()),
            request.getMaxModRevision(),
            Math.max(0, request.getMinCreateRevision()),
            request.getMaxCreateRevision());
    // The largest limit is none.
    long limit = request.getLimit() == Long.MAX_VALUE ? 0 : Math.max(0, request.getLimit());
    return new RangeQuery(keys, limit, order(request), filter, content);
  }

  private static Order order(RangeRequest request) {
    SortTarget target = request.getSortTarget();
    if (target == SortTarget.UNRECOGNIZED || request.getSortOrder() == SortOrder.UNRECOGNIZED) {
      throw EtcdErrors.BAD_SORT.status();
    }
    By by =
        switch (target) {
          case VERSION -> By.VERSION;
          case CREATE -> By.CREATE_INDEX;
          case MOD -> By.MOD_INDEX;
          case VALUE -> By.VALUE;
          default -> By.KEY;
        };
    return new Order(by, request.getSortOrder() == SortOrder.DESCEND);
  }

  static KeyValue.Builder entry(KvEntry entry) {
    return withoutValue(entry).setValue(UnsafeByteOperations.unsafeWrap(entry.valueArray()));
  }

  private static KeyValue.Builder withoutValue(KvEntry entry) {
    return KeyValue.newBuilder()
        .setKey(UnsafeByteOperations.unsafeWrap(entry.keyArray()))
        .setCreateRevision(entry.createIndex())
        .setModRevision(entry.modIndex())
        .setVersion(entry.version())
        .setLease(entry.lease());
  }

  static TxnStep put(PutRequest request) {
    if (request.getKey().isEmpty()) {
      throw EtcdErrors.EMPTY_KEY.status();
    }
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      throw EtcdErrors.VALUE_PROVIDED.status();
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      throw EtcdErrors.LEASE_PROVIDED.status();
    }
    LeaseChange lease =
        request.getIgnoreLease()
            ? LeaseChange.KEEP
            : request.getLease() == 0 ? LeaseChange.NONE : LeaseChange.ATTACH;
    return new TxnStep.Store(
        Bytes.wrap(request.getKey().toByteArray()),
        value(request.getValue()),
        request.getIgnoreValue(),
        lease,
        request.getLease(),
        request.getPrevKv());
  }

  /** Values that are text are stored as such, so that the other API shows them as text. */
  static KvValue value(ByteString value) {
    return new KvValue(
        value.isValidUtf8() ? ValueKind.TEXT : ValueKind.BYTES, ReceivedBytes.of(value));
  }

  static TxnStep remove(DeleteRangeRequest request) {
    return new TxnStep.Remove(keys(request.getKey(), request.getRangeEnd()), request.getPrevKv());
  }

  /**
   * Translates a transaction. Like etcd, it looks at the number of operations first.
   *
   * @param maxOperations how many this level may have; a nested one may have as many as are left
   */
  static TxnBranches branches(TxnRequest request, int maxOperations) {
    return branches(request, maxOperations, 1);
  }

  private static TxnBranches branches(TxnRequest request, int maxOperations, int depth) {
    int longest =
        Math.max(
            request.getCompareCount(),
            Math.max(request.getSuccessCount(), request.getFailureCount()));
    if (longest > maxOperations || depth > TxnBranches.MAX_DEPTH) {
      throw EtcdErrors.TOO_MANY_OPS.status();
    }
    int left = maxOperations - longest;
    List<raftkv.state.model.Compare> conditions = new ArrayList<>();
    for (Compare compare : request.getCompareList()) {
      conditions.add(condition(compare));
    }
    return new TxnBranches(
        conditions,
        steps(request.getSuccessList(), left, depth),
        steps(request.getFailureList(), left, depth));
  }

  private static List<TxnStep> steps(List<RequestOp> operations, int left, int depth) {
    List<TxnStep> steps = new ArrayList<>();
    for (RequestOp operation : operations) {
      switch (operation.getRequestCase()) {
        case REQUEST_RANGE -> steps.add(read(operation.getRequestRange()));
        case REQUEST_PUT -> steps.add(put(operation.getRequestPut()));
        case REQUEST_DELETE_RANGE -> steps.add(remove(operation.getRequestDeleteRange()));
        case REQUEST_TXN ->
            steps.add(new TxnStep.Nested(branches(operation.getRequestTxn(), left, depth + 1)));
        // etcd's own answer to an operation that says nothing.
        case REQUEST_NOT_SET -> throw EtcdErrors.KEY_NOT_FOUND.status();
      }
    }
    return steps;
  }

  /** Inside a transaction, etcd calls a negative revision compacted. So is 1, in each history. */
  private static TxnStep read(RangeRequest request) {
    return new TxnStep.Read(query(request), request.getRevision() < 0 ? 1 : request.getRevision());
  }

  private static raftkv.state.model.Compare condition(Compare compare) {
    KeyRange keys = keys(compare.getKey(), compare.getRangeEnd());
    Relation relation =
        switch (compare.getResult()) {
          case EQUAL -> Relation.EQUAL;
          case GREATER -> Relation.GREATER;
          case LESS -> Relation.LESS;
          case NOT_EQUAL, UNRECOGNIZED -> Relation.NOT_EQUAL;
        };
    if (compare.getTarget() == Compare.CompareTarget.VALUE) {
      boolean given = compare.getTargetUnionCase() == TargetUnionCase.VALUE;
      Bytes value = given ? Bytes.wrap(compare.getValue().toByteArray()) : Bytes.EMPTY;
      return raftkv.state.model.Compare.value(keys, relation, value);
    }
    return switch (compare.getTarget()) {
      case CREATE -> number(keys, Property.CREATE_INDEX, relation, compare.getCreateRevision());
      case MOD -> number(keys, Property.MOD_INDEX, relation, compare.getModRevision());
      case LEASE -> number(keys, Property.LEASE, relation, compare.getLease());
      default -> number(keys, Property.VERSION, relation, compare.getVersion());
    };
  }

  private static raftkv.state.model.Compare number(
      KeyRange keys, Property property, Relation relation, long number) {
    return raftkv.state.model.Compare.number(keys, property, relation, number);
  }
}
