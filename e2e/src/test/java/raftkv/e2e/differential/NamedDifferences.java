package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.WatchRequest;

/** Differences between etcd and the product that the manual names. */
final class NamedDifferences {
  private static final String DUPLICATE =
      "INVALID_ARGUMENT: etcdserver: duplicate key given in txn request";

  private static final String TOO_LARGE = "INVALID_ARGUMENT: etcdserver: request is too large";

  private static final String TTL_TOO_LARGE = "OUT_OF_RANGE: etcdserver: too large lease TTL";
  private static final String DENIED = "PERMISSION_DENIED: etcdserver: permission denied";
  private static final String ANONYMOUS = "INVALID_ARGUMENT: etcdserver: user name is empty";

  private static final ByteString OPEN_END = ByteString.copyFrom(new byte[1]);

  private static final Comparator<ByteString> BYTES =
      ByteString.unsignedLexicographicalComparator();

  private NamedDifferences() {}

  /** Transcripts that show them. */
  static final Set<String> TRANSCRIPTS =
      Set.of(
          "compact_delete.txt",
          "compact_watch.txt",
          "put_errors.txt",
          "txn_delete_to_the_end.txt",
          "txn_nested_duplicates.txt",
          "watch_put_and_delete_in_one_txn.txt");

  /** Whether the answers of etcd and of the product differ in nothing that the manual omits. */
  static boolean explain(Transcript etcd, Transcript product) {
    List<Step> steps = product.program().steps();
    for (int i = 0; i < steps.size(); i++) {
      List<String> expected = etcd.answers().get(i);
      List<String> actual = product.answers().get(i);
      if (isStricter(steps.get(i), expected, actual)
          || (isDenied(expected) != isDenied(actual) && hasEmptyRange(steps.get(i).request()))) {
        // From there on the states differ, and with them the events of all watches.
        return true;
      }
    }
    for (int i = 0; i < steps.size(); i++) {
      List<String> expected = etcd.answers().get(i);
      List<String> actual = product.answers().get(i);
      if (!expected.equals(actual)
          && !isAnotherFault(steps.get(i), expected, actual)
          && !needsOtherRights(steps.get(i), expected, actual)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Etcd does not notice each transaction that stores a key and also deletes it, and does not limit
   * how much a transaction with a change may read of the past.
   */
  private static boolean isStricter(Step step, List<String> expected, List<String> actual) {
    if (!(step.request() instanceof TxnRequest txn)) {
      return false;
    }
    boolean stopsTwoChanges = failsWith(DUPLICATE, actual) && !failsWith(DUPLICATE, expected);
    boolean stopsReading = failsWith(TOO_LARGE, actual) && !failsWith(TOO_LARGE, expected);
    return (stopsTwoChanges && changesTwice(txn)) || (stopsReading && readsThePast(txn));
  }

  /** Over JSON, the HTTP status follows the error. */
  private static boolean failsWith(String error, List<String> answer) {
    return answer.size() == 1 && answer.get(0).startsWith(error);
  }

  /** A denied watch has the text in its reason. */
  private static boolean isDenied(List<String> answer) {
    return answer.size() == 1 && answer.get(0).contains("etcdserver: permission denied");
  }

  /** Whether a range ends at or before its first key, anywhere in the request. */
  private static boolean hasEmptyRange(Message request) {
    FieldDescriptor end = request.getDescriptorForType().findFieldByName("range_end");
    if (end != null) {
      ByteString from =
          (ByteString) request.getField(end.getContainingType().findFieldByName("key"));
      ByteString to = (ByteString) request.getField(end);
      return !to.isEmpty() && !to.equals(OPEN_END) && BYTES.compare(to, from) <= 0;
    }
    return request.getAllFields().values().stream()
        .flatMap(value -> value instanceof List<?> all ? all.stream() : Stream.of(value))
        .anyMatch(part -> part instanceof Message inner && hasEmptyRange(inner));
  }

  private static boolean readsThePast(TxnRequest txn) {
    return Stream.of(txn.getSuccessList(), txn.getFailureList())
        .flatMap(List::stream)
        .anyMatch(operation ->
            operation.getRequestRange().getRevision() > 0
                || readsThePast(operation.getRequestTxn()));
  }

  /** Of several faults in one request, each server names the one that it finds first. */
  private static boolean isAnotherFault(Step step, List<String> expected, List<String> actual) {
    if (step.request() instanceof LeaseGrantRequest) {
      return failsWith(TTL_TOO_LARGE, actual) && isError(expected);
    }
    boolean hasSeveralParts =
        step.request() instanceof TxnRequest txn
            ? hasSeveralOperations(txn)
            : step.request() instanceof PutRequest put && put.getIgnoreValue();
    return hasSeveralParts && isError(expected) && isError(actual);
  }

  /** Calls without an effect, which one server permits to more callers than the other. */
  private static boolean needsOtherRights(Step step, List<String> expected, List<String> actual) {
    return switch (step.method()) {
      case "LeaseLeases" -> failsWith(DENIED, actual);
      case "AuthStatus" -> failsWith(DENIED, expected) && !isError(actual);
      case "Txn" -> failsWith(ANONYMOUS, actual) && !step.toString().contains("key:");
      case "Watch" ->
          isDenied(actual)
              && ((WatchRequest) step.request()).getCreateRequest().getRangeEnd().equals(OPEN_END);
      default -> false;
    };
  }

  private static boolean hasSeveralOperations(TxnRequest txn) {
    return txn.getSuccessCount() > 1
        || txn.getFailureCount() > 1
        || Stream.of(txn.getSuccessList(), txn.getFailureList())
            .flatMap(List::stream)
            .anyMatch(operation -> hasSeveralOperations(operation.getRequestTxn()));
  }

  private static boolean isError(List<String> answer) {
    return answer.size() == 1 && answer.get(0).matches("[A-Z_]+: etcdserver: .*");
  }

  /** Whether a transaction stores a key and also deletes it, perhaps in another branch. */
  private static boolean changesTwice(TxnRequest txn) {
    List<ByteString> stored = new ArrayList<>();
    List<DeleteRangeRequest> deleted = new ArrayList<>();
    collect(txn, stored, deleted);
    return deleted.stream().anyMatch(range -> stored.stream().anyMatch(key -> isIn(range, key)));
  }

  private static void collect(
      TxnRequest txn, List<ByteString> stored, List<DeleteRangeRequest> deleted) {
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        if (operation.hasRequestPut()) {
          stored.add(operation.getRequestPut().getKey());
        } else if (operation.hasRequestDeleteRange()) {
          deleted.add(operation.getRequestDeleteRange());
        } else if (operation.hasRequestTxn()) {
          collect(operation.getRequestTxn(), stored, deleted);
        }
      }
    }
  }

  private static boolean isIn(DeleteRangeRequest range, ByteString key) {
    ByteString end = range.getRangeEnd();
    if (end.isEmpty()) {
      return key.equals(range.getKey());
    }
    boolean isOpen = end.equals(OPEN_END);
    return BYTES.compare(range.getKey(), key) <= 0 && (isOpen || BYTES.compare(key, end) < 0);
  }
}
