package raftkv.api.kv;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import raftkv.proto.kv.v1.DeleteResult;
import raftkv.proto.kv.v1.OperationResult;
import raftkv.proto.kv.v1.PutResult;
import raftkv.proto.kv.v1.ReadResult;
import raftkv.state.model.KvEntry;
import raftkv.state.model.TxnResult;

/** Converts the results of transactions to messages. */
final class TxnResults {
  private TxnResults() {}

  /** Returns the results of the operations that were performed. */
  static List<OperationResult> of(TxnResult.Branch branch) {
    List<OperationResult> results = new ArrayList<>();
    for (TxnResult result : branch.results()) {
      results.add(result(result));
    }
    return results;
  }

  private static OperationResult result(TxnResult result) {
    OperationResult.Builder message = OperationResult.newBuilder();
    switch (result) {
      case TxnResult.Stored stored -> message.setPut(put(stored));
      case TxnResult.Removed removed -> message.setDelete(delete(removed));
      case TxnResult.Found found -> message.setRead(read(found));
      case TxnResult.Branch nested ->
          message.setTxn(
              raftkv.proto.kv.v1.TxnResult.newBuilder()
                  .setSucceeded(nested.succeeded())
                  .addAllResults(of(nested)));
    }
    return message.build();
  }

  private static PutResult.Builder put(TxnResult.Stored stored) {
    PutResult.Builder result =
        PutResult.newBuilder()
            .setCreateIndex(stored.createIndex())
            .setVersion(stored.version())
            .setLeaseId(stored.lease());
    KvEntry previous = stored.previous();
    return previous == null ? result : result.setPrevious(EntryMessages.entry(previous));
  }

  private static DeleteResult.Builder delete(TxnResult.Removed removed) {
    DeleteResult.Builder result = DeleteResult.newBuilder().setDeleted(removed.count());
    removed.previous().forEach(entry -> result.addPrevious(EntryMessages.entry(entry)));
    return result;
  }

  private static ReadResult.Builder read(TxnResult.Found found) {
    ReadResult.Builder result =
        ReadResult.newBuilder().setCount(found.range().count()).setMore(found.range().hasMore());
    found.range().entries().forEach(entry -> result.addEntries(EntryMessages.entry(entry)));
    return result;
  }

  /** Sums a measure over all entries that the transaction has read. */
  static long sum(TxnResult.Branch branch, ToLongFunction<KvEntry> measure) {
    long sum = 0;
    for (TxnResult result : branch.results()) {
      if (result instanceof TxnResult.Found found) {
        sum += found.range().entries().stream().mapToLong(measure).sum();
      } else if (result instanceof TxnResult.Branch nested) {
        sum += sum(nested, measure);
      }
    }
    return sum;
  }
}
