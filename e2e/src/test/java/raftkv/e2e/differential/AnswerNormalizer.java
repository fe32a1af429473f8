package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.LeaseLeasesResponse;
import raftkv.proto.etcd.LeaseStatus;
import raftkv.proto.etcd.LeaseTimeToLiveResponse;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RangeRequest.SortTarget;
import raftkv.proto.etcd.RangeResponse;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.ResponseOp;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.TxnResponse;

/** Brings answers into one form where etcd's API leaves the order, or the time, to the server. */
final class AnswerNormalizer {
  /** A lease that has at most this many seconds less than granted counts as just granted. */
  private static final int COUNTDOWN_SECONDS = 60;

  private static final Comparator<ByteString> BYTES =
      ByteString.unsignedLexicographicalComparator();

  private AnswerNormalizer() {}

  static Message normalize(Message request, Message answer) {
    if (request instanceof RangeRequest range) {
      return normalize(range, (RangeResponse) answer);
    } else if (request instanceof TxnRequest txn) {
      return normalize(txn, (TxnResponse) answer);
    } else if (answer instanceof LeaseTimeToLiveResponse lease) {
      return normalize(lease);
    } else if (answer instanceof LeaseLeasesResponse leases) {
      return normalize(leases);
    }
    return answer;
  }

  /**
   * Drops the headers of operations that change nothing. In etcd they name the revision before the
   * transaction, or that of the transaction if an earlier operation has changed something.
   */
  private static TxnResponse normalize(TxnRequest request, TxnResponse answer) {
    List<RequestOp> operations =
        answer.getSucceeded() ? request.getSuccessList() : request.getFailureList();
    TxnResponse.Builder normalized = answer.toBuilder();
    for (int i = 0; i < Math.min(operations.size(), answer.getResponsesCount()); i++) {
      RequestOp operation = operations.get(i);
      ResponseOp response = answer.getResponses(i);
      if (operation.hasRequestRange() && response.hasResponseRange()) {
        normalized
            .getResponsesBuilder(i)
            .setResponseRange(
                normalize(operation.getRequestRange(), response.getResponseRange()).toBuilder()
                    .clearHeader());
      } else if (response.getResponseDeleteRange().getDeleted() == 0
          && response.hasResponseDeleteRange()) {
        normalized.getResponsesBuilder(i).getResponseDeleteRangeBuilder().clearHeader();
      } else if (operation.hasRequestTxn() && response.hasResponseTxn()) {
        normalized
            .getResponsesBuilder(i)
            .setResponseTxn(normalize(operation.getRequestTxn(), response.getResponseTxn()));
      }
    }
    return normalized.build();
  }

  /**
   * Entries of equal rank have no order. They are sorted by key here. If the limit cuts off some of
   * them, any of them may be there, so only the rank of those is kept.
   */
  private static RangeResponse normalize(RangeRequest request, RangeResponse answer) {
    SortTarget target = request.getSortTarget();
    boolean isHidden = target == SortTarget.VALUE && request.getKeysOnly();
    if (target == SortTarget.KEY || target == SortTarget.UNRECOGNIZED || isHidden) {
      return answer;
    }
    FieldDescriptor rank = rankOf(target);
    List<KeyValue> normalized = new ArrayList<>();
    List<KeyValue> kvs = answer.getKvsList();
    for (int from = 0, to; from < kvs.size(); from = to) {
      to = from + 1;
      while (to < kvs.size() && kvs.get(to).getField(rank).equals(kvs.get(from).getField(rank))) {
        to++;
      }
      List<KeyValue> equal = new ArrayList<>(kvs.subList(from, to));
      equal.sort(Comparator.comparing(KeyValue::getKey, BYTES));
      if (to == kvs.size() && answer.getMore()) {
        equal.replaceAll(kv -> KeyValue.newBuilder().setField(rank, kv.getField(rank)).build());
      }
      normalized.addAll(equal);
    }
    return answer.toBuilder().clearKvs().addAllKvs(normalized).build();
  }

  private static FieldDescriptor rankOf(SortTarget target) {
    int field =
        switch (target) {
          case VERSION -> KeyValue.VERSION_FIELD_NUMBER;
          case CREATE -> KeyValue.CREATE_REVISION_FIELD_NUMBER;
          case MOD -> KeyValue.MOD_REVISION_FIELD_NUMBER;
          default -> KeyValue.VALUE_FIELD_NUMBER;
        };
    return KeyValue.getDescriptor().findFieldByNumber(field);
  }

  private static LeaseTimeToLiveResponse normalize(LeaseTimeToLiveResponse lease) {
    List<ByteString> keys = new ArrayList<>(lease.getKeysList());
    keys.sort(BYTES);
    long passed = lease.getGrantedTTL() - lease.getTTL();
    boolean isFresh = lease.getTTL() > 0 && passed >= 0 && passed <= COUNTDOWN_SECONDS;
    return lease.toBuilder()
        .setTTL(isFresh ? lease.getGrantedTTL() : lease.getTTL())
        .clearKeys()
        .addAllKeys(keys)
        .build();
  }

  /** Leases of other programs are left out. */
  private static LeaseLeasesResponse normalize(LeaseLeasesResponse leases) {
    List<LeaseStatus> own =
        leases.getLeasesList().stream()
            .filter(lease -> Name.kindOf(lease.getID()) != null)
            .sorted(Comparator.comparingLong(LeaseStatus::getID))
            .toList();
    return leases.toBuilder().clearLeases().addAllLeases(own).build();
  }
}
