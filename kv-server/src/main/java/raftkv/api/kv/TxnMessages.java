package raftkv.api.kv;

import java.util.ArrayList;
import java.util.List;
import raftkv.api.InvalidRequest;
import raftkv.errors.Refusal;
import raftkv.proto.kv.v1.Condition;
import raftkv.proto.kv.v1.DeleteOperation;
import raftkv.proto.kv.v1.GetOperation;
import raftkv.proto.kv.v1.ListOperation;
import raftkv.proto.kv.v1.Operation;
import raftkv.proto.kv.v1.PutOperation;
import raftkv.proto.kv.v1.TxnOperation;
import raftkv.raft.Bytes;
import raftkv.state.model.Compare;
import raftkv.state.model.Compare.Property;
import raftkv.state.model.Compare.Relation;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvValue;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeQuery.Content;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnRules;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;

/** Converts transactions from messages. {@link TxnResults} converts their results. */
final class TxnMessages {
  private final RequestFields fields;

  TxnMessages(RequestFields fields) {
    this.fields = fields;
  }

  /**
   * Returns the transaction of a request. What does not depend on the state is checked here, so
   * that the loop has less to do.
   */
  TxnBranches transaction(
      List<Condition> conditions, List<Operation> then, List<Operation> otherwise) {
    TxnBranches branches = branches(conditions, then, otherwise);
    KvAnswer.Refused refused = TxnRules.refusalOf(branches, fields.limits());
    if (refused != null) {
      Refusal refusal = refused.refusal();
      throw new InvalidRequest(refusal.reason().name(), "then", refusal.sentence());
    }
    return branches;
  }

  private TxnBranches branches(
      List<Condition> conditions, List<Operation> then, List<Operation> otherwise) {
    List<Compare> compares = new ArrayList<>();
    for (Condition condition : conditions) {
      compares.add(compare(condition));
    }
    return new TxnBranches(compares, steps(then), steps(otherwise));
  }

  private List<TxnStep> steps(List<Operation> operations) {
    List<TxnStep> steps = new ArrayList<>();
    for (Operation operation : operations) {
      steps.add(
          switch (operation.getOperationCase()) {
            case PUT -> store(operation.getPut());
            case DELETE -> remove(operation.getDelete());
            case GET -> read(operation.getGet());
            case LIST -> read(operation.getList());
            case TXN -> nested(operation.getTxn());
            case OPERATION_NOT_SET ->
                throw new InvalidRequest(
                    "OPERATION_MISSING",
                    "operation",
                    "an operation must set one of put, delete, get, list or txn");
          });
    }
    return steps;
  }

  private TxnStep nested(TxnOperation txn) {
    return new TxnStep.Nested(branches(txn.getIfList(), txn.getThenList(), txn.getElseList()));
  }

  private Compare compare(Condition condition) {
    KeyRange keys =
        KeySelection.of(
                condition.getKeysCase() == Condition.KeysCase.KEY ? condition.getKey() : null,
                condition.getKeysCase() == Condition.KeysCase.PREFIX ? condition.getPrefix() : null,
                condition.getFrom(),
                condition.getTo())
            .or(condition.hasBinaryKeys(), condition.getBinaryKeys())
            .required(fields);
    Relation relation = relation(condition);
    return switch (condition.getExpectedCase()) {
      case VALUE ->
          Compare.value(keys, relation, fields.text(condition.getValue(), "value").bytes());
      case BYTES_VALUE ->
          Compare.value(
              keys, relation, fields.bytes(condition.getBytesValue(), "value_bytes").bytes());
      case CREATE_INDEX ->
          number(keys, Property.CREATE_INDEX, relation, condition.getCreateIndex(), "create_index");
      case MOD_INDEX ->
          number(keys, Property.MOD_INDEX, relation, condition.getModIndex(), "mod_index");
      case VERSION -> number(keys, Property.VERSION, relation, condition.getVersion(), "version");
      case LEASE_ID -> Compare.number(keys, Property.LEASE, relation, condition.getLeaseId());
      case ABSENT -> absent(keys, condition);
      case EXPECTED_NOT_SET ->
          throw new InvalidRequest(
              "CONDITION_MISSING",
              "if",
              "a condition must set one of value, value_bytes, create_index, mod_index, version,"
                  + " lease_id or absent");
    };
  }

  private static Relation relation(Condition condition) {
    return switch (condition.getRelation()) {
      case RELATION_UNSPECIFIED, RELATION_EQUAL -> Relation.EQUAL;
      case RELATION_NOT_EQUAL -> Relation.NOT_EQUAL;
      case RELATION_GREATER -> Relation.GREATER;
      case RELATION_LESS -> Relation.LESS;
      case UNRECOGNIZED ->
          throw new InvalidRequest("RELATION_UNKNOWN", "relation", "unknown value for relation");
    };
  }

  private static Compare number(
      KeyRange keys, Property property, Relation relation, long number, String field) {
    InvalidRequest.unlessNumber(number, field);
    return Compare.number(keys, property, relation, number);
  }

  /** A missing key has version 0, and no other key has. */
  private static Compare absent(KeyRange keys, Condition condition) {
    InvalidRequest.unless(
        condition.getRelationValue() == 0,
        "RELATION_INVALID",
        "relation",
        "relation cannot be combined with absent");
    Relation relation = condition.getAbsent() ? Relation.EQUAL : Relation.NOT_EQUAL;
    return Compare.number(keys, Property.VERSION, relation, 0);
  }

  private TxnStep store(PutOperation put) {
    Bytes key = fields.key(put.getKey(), put.getBytesKey());
    boolean hasValue = put.getDataCase() != PutOperation.DataCase.DATA_NOT_SET;
    InvalidRequest.unless(
        !put.getKeepValue() || !hasValue,
        "VALUE_AMBIGUOUS",
        "keep_value",
        "keep_value cannot be combined with a value");
    KvValue value =
        put.getDataCase() == PutOperation.DataCase.BYTES_VALUE
            ? fields.bytes(put.getBytesValue(), "value_bytes")
            : fields.text(put.getValue(), "value");
    boolean withPrevious = put.getWithPrevious();
    boolean keepsValue = put.getKeepValue();
    return switch (put.getLeaseCase()) {
      case TTL_MS -> {
        long ttl = RequestFields.ttlMillis(put.getTtlMs());
        yield new TxnStep.Store(key, value, keepsValue, LeaseChange.OWN, ttl, withPrevious);
      }
      case LEASE_ID -> {
        long lease = RequestFields.lease(put.getLeaseId());
        yield new TxnStep.Store(key, value, keepsValue, LeaseChange.ATTACH, lease, withPrevious);
      }
      case KEEP_LEASE, LEASE_NOT_SET -> {
        LeaseChange lease = put.getKeepLease() ? LeaseChange.KEEP : LeaseChange.NONE;
        yield new TxnStep.Store(key, value, keepsValue, lease, 0, withPrevious);
      }
    };
  }

  private TxnStep remove(DeleteOperation delete) {
    KeySelection keys =
        KeySelection.of(
                delete.getKeysCase() == DeleteOperation.KeysCase.KEY ? delete.getKey() : null,
                delete.getKeysCase() == DeleteOperation.KeysCase.PREFIX ? delete.getPrefix() : null,
                delete.getFrom(),
                delete.getTo())
            .or(delete.hasBinaryKeys(), delete.getBinaryKeys());
    return new TxnStep.Remove(keys.required(fields), delete.getWithPrevious());
  }

  private TxnStep read(GetOperation get) {
    InvalidRequest.unlessNumber(get.getAtIndex(), "at_index");
    KeyRange key = KeyRange.only(fields.key(get.getKey(), get.getBytesKey()));
    return new TxnStep.Read(RangeQuery.all(key), get.getAtIndex());
  }

  private TxnStep read(ListOperation list) {
    InvalidRequest.unlessNumber(list.getAtIndex(), "at_index");
    KeyRange keys =
        KeySelection.ofPrefix(list.getPrefix(), list.getFrom(), list.getTo())
            .or(list.hasBinaryKeys(), list.getBinaryKeys())
            .orAll(fields);
    Content content =
        list.getCountOnly() ? Content.COUNT : list.getKeysOnly() ? Content.KEYS : Content.ENTRIES;
    if (list.getOldest() || list.hasNewestBefore()) {
      return new TxnStep.Read(byAge(list, keys, content), list.getAtIndex());
    }
    RangeQuery query =
        new RangeQuery(
            keys,
            Integer.toUnsignedLong(list.getLimit()),
            new RangeQuery.Order(RangeQuery.By.KEY, list.getReverse()),
            RangeQuery.Filter.NONE,
            content);
    return new TxnStep.Read(query, list.getAtIndex());
  }

  private static RangeQuery byAge(ListOperation list, KeyRange keys, Content content) {
    boolean newest = list.hasNewestBefore();
    InvalidRequest.unless(
        list.getLimit() == 0 && !list.getReverse(),
        "KEYS_AMBIGUOUS",
        newest ? "newest_before" : "oldest",
        "oldest and newest_before cannot be combined with limit or reverse");
    InvalidRequest.unless(
        !newest || list.getNewestBefore() >= 2,
        "NUMBER_OUT_OF_RANGE",
        "newest_before",
        "newest_before must be between 2 and 2^63-1");
    RangeQuery.Order order = new RangeQuery.Order(RangeQuery.By.CREATE_INDEX, newest);
    long maxCreateIndex = newest ? list.getNewestBefore() - 1 : 0;
    return new RangeQuery(keys, 1, order, new RangeQuery.Filter(0, 0, 0, maxCreateIndex), content);
  }
}
