package raftkv.client;

import java.util.List;
import raftkv.proto.kv.v1.Condition;
import raftkv.proto.kv.v1.DeleteOperation;
import raftkv.proto.kv.v1.DeleteResult;
import raftkv.proto.kv.v1.GetOperation;
import raftkv.proto.kv.v1.ListOperation;
import raftkv.proto.kv.v1.Operation;
import raftkv.proto.kv.v1.PutOperation;
import raftkv.proto.kv.v1.ReadResult;
import raftkv.proto.kv.v1.Relation;
import raftkv.proto.kv.v1.TxnRequest;

/** Converts transactions to messages, and their results from messages. */
final class TxnMessages {
  private TxnMessages() {}

  /** Returns a request without identity. */
  static TxnRequest request(Txn txn) {
    return TxnRequest.newBuilder()
        .addAllIf(conditions(txn))
        .addAllThen(operations(txn.operations()))
        .addAllElse(operations(txn.alternatives()))
        .build();
  }

  private static List<Condition> conditions(Txn txn) {
    return txn.conditions().stream().map(TxnMessages::condition).toList();
  }

  private static List<Operation> operations(List<TxnOperation> operations) {
    return operations.stream().map(TxnMessages::operation).toList();
  }

  private static Condition condition(Compare compare) {
    Condition.Builder condition = Condition.newBuilder().setRelation(relation(compare.relation()));
    KeyFields.setKeys(
        compare.keys(),
        condition::setKey,
        condition::setPrefix,
        condition::setFrom,
        condition::setTo,
        condition::setBinaryKeys);
    KvValue value = compare.value();
    if (value instanceof KvValue.Raw raw) {
      return condition.setBytesValue(raw.bytes()).build();
    }
    if (value != null) {
      return condition.setValue(value.toText()).build();
    }
    return number(compare, condition).build();
  }

  private static Condition.Builder number(Compare compare, Condition.Builder condition) {
    return switch (compare.property()) {
      case CREATE_INDEX -> condition.setCreateIndex(compare.number());
      case MOD_INDEX -> condition.setModIndex(compare.number());
      case VERSION -> condition.setVersion(compare.number());
      case LEASE_ID -> condition.setLeaseId(compare.number());
      case VALUE -> throw new IllegalStateException("a condition on the value has one");
    };
  }

  private static Relation relation(Compare.Relation relation) {
    return switch (relation) {
      case EQUAL -> Relation.RELATION_EQUAL;
      case NOT_EQUAL -> Relation.RELATION_NOT_EQUAL;
      case GREATER -> Relation.RELATION_GREATER;
      case LESS -> Relation.RELATION_LESS;
    };
  }

  private static Operation operation(TxnOperation operation) {
    Operation.Builder message = Operation.newBuilder();
    if (operation instanceof TxnOperation.Put put) {
      message.setPut(put(put));
    } else if (operation instanceof TxnOperation.Delete delete) {
      message.setDelete(delete(delete));
    } else if (operation instanceof TxnOperation.Read read) {
      if (isGet(read)) {
        String key = ((KeyRange.Key) read.keys()).key();
        GetOperation.Builder get = GetOperation.newBuilder().setAtIndex(read.atIndex());
        KeyFields.setKey(key, get::setKey, get::setBytesKey);
        message.setGet(get);
      } else {
        message.setList(list(read));
      }
    } else if (operation instanceof TxnOperation.Nested nested) {
      message.setTxn(nested(nested.txn()));
    }
    return message.build();
  }

  private static PutOperation.Builder put(TxnOperation.Put put) {
    PutOperation.Builder message =
        PutOperation.newBuilder().setWithPrevious(put.previous() == Previous.RETURNED);

    KeyFields.setKey(put.key(), message::setKey, message::setBytesKey);
    KvValue value = put.value();
    if (value instanceof KvValue.Raw raw) {
      message.setBytesValue(raw.bytes());
    } else if (value != null) {
      message.setValue(value.toText());
    } else {
      message.setKeepValue(true);
    }
    if (put.lifetime() instanceof Lifetime.Ttl ttl) {
      message.setTtlMs(millis(ttl.time()));
    } else if (put.lifetime() instanceof Lifetime.OfLease lease) {
      message.setLeaseId(lease.leaseId());
    } else if (put.lifetime() instanceof Lifetime.Unchanged) {
      message.setKeepLease(true);
    }
    return message;
  }

  /** Rounds up, so that no time above zero becomes zero. */
  static long millis(java.time.Duration time) {
    long millis = time.toMillis();
    return time.minusMillis(millis).isZero() ? millis : millis + 1;
  }

  private static DeleteOperation.Builder delete(TxnOperation.Delete delete) {
    DeleteOperation.Builder message =
        DeleteOperation.newBuilder().setWithPrevious(delete.previous() == Previous.RETURNED);
    KeyFields.setKeys(
        delete.keys(),
        message::setKey,
        message::setPrefix,
        message::setFrom,
        message::setTo,
        message::setBinaryKeys);
    return message;
  }

  private static boolean isGet(TxnOperation.Read read) {
    return read.keys() instanceof KeyRange.Key && read.content() == TxnOperation.Content.ENTRIES;
  }

  private static ListOperation.Builder list(TxnOperation.Read read) {
    ListOperation.Builder message =
        ListOperation.newBuilder()
            .setLimit(read.limit())
            .setReverse(read.order() == PageRequest.Order.DESCENDING)
            .setKeysOnly(read.content() == TxnOperation.Content.KEYS)
            .setCountOnly(read.content() == TxnOperation.Content.COUNT)
            .setAtIndex(read.atIndex());
    KeyFields.setRange(
        read.keys(), message::setPrefix, message::setFrom, message::setTo, message::setBinaryKeys);
    return message;
  }

  private static raftkv.proto.kv.v1.TxnOperation.Builder nested(Txn txn) {
    return raftkv.proto.kv.v1.TxnOperation.newBuilder()
        .addAllIf(conditions(txn))
        .addAllThen(operations(txn.operations()))
        .addAllElse(operations(txn.alternatives()));
  }

  static List<OperationResult> results(List<raftkv.proto.kv.v1.OperationResult> messages) {
    return messages.stream().map(TxnMessages::result).toList();
  }

  private static OperationResult result(raftkv.proto.kv.v1.OperationResult message) {
    return switch (message.getResultCase()) {
      case PUT -> stored(message.getPut());
      case DELETE -> {
        DeleteResult delete = message.getDelete();
        yield new OperationResult.Deleted(
            delete.getDeleted(), KvEntry.all(delete.getPreviousList()));
      }
      case READ -> {
        ReadResult read = message.getRead();
        yield new OperationResult.Found(
            KvEntry.all(read.getEntriesList()), read.getCount(), read.getMore());
      }
      case TXN ->
          new OperationResult.Branch(
              message.getTxn().getSucceeded(), results(message.getTxn().getResultsList()));
      case RESULT_NOT_SET -> throw new IllegalArgumentException("a result of an unknown kind");
    };
  }

  private static OperationResult.Stored stored(raftkv.proto.kv.v1.PutResult put) {
    return new OperationResult.Stored(
        put.getCreateIndex(),
        put.getVersion(),
        put.getLeaseId(),
        KvEntry.of(put.hasPrevious(), put.getPrevious()));
  }
}
