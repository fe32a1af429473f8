package raftkv.service.auth;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;

/**
 * The ranges of keys that one write has deleted, or may have deleted.
 *
 * @param index the log index of the write; 0 if unknown
 */
record RangeDeletion(List<Range> ranges, long index, Refusal.Fate fate) {
  /** A line lists at most this many ranges, and counts the others. */
  static final int MAX_RANGES = 16;

  /** A range, and the number of keys deleted in it; null if the result is not at hand. */
  record Range(KeyRange keys, @Nullable Long deleted) {}

  /** Returns null if the write certainly deleted no range. Single keys are not ranges. */
  static @Nullable RangeDeletion of(Txn txn, Outcome<Written> outcome) {
    List<Range> ranges = new ArrayList<>();
    addPossible(txn.branches(), ranges);
    if (ranges.isEmpty()) {
      return null;
    }
    Refusal refusal = outcome.refusal();
    long index = 0;
    if (refusal == null) {
      Written written = outcome.get();
      KvAnswer answer = AnswerCodec.decode(written.answer());
      if (answer instanceof KvAnswer.Refused refused) {
        refusal = refused.refusal(written.otherCopyUndecided());
      } else if (answer instanceof KvAnswer.Result result) {
        index = result.index();
      }
      if (answer instanceof Txn.Done done) {
        ranges.clear();
        addActual(txn.branches(), done.result(), ranges);
      }
    }
    Refusal.Fate fate = refusal == null ? Refusal.Fate.APPLIED : refusal.fate();
    return ranges.isEmpty() || fate == Refusal.Fate.NOT_APPLIED
        ? null
        : new RangeDeletion(ranges, index, fate);
  }

  private static void addPossible(TxnBranches branches, List<Range> ranges) {
    for (List<TxnStep> steps : List.of(branches.then(), branches.otherwise())) {
      for (TxnStep step : steps) {
        if (step instanceof TxnStep.Nested nested) {
          addPossible(nested.branches(), ranges);
        } else if (step instanceof TxnStep.Remove remove && !remove.range().isOneKey()) {
          ranges.add(new Range(remove.range(), null));
        }
      }
    }
  }

  private static void addActual(TxnBranches branches, TxnResult.Branch taken, List<Range> ranges) {
    List<TxnStep> steps = taken.succeeded() ? branches.then() : branches.otherwise();
    for (int i = 0; i < steps.size(); i++) {
      TxnResult result = taken.results().get(i);
      if (steps.get(i) instanceof TxnStep.Nested nested) {
        addActual(nested.branches(), (TxnResult.Branch) result, ranges);
      } else if (steps.get(i) instanceof TxnStep.Remove remove
          && !remove.range().isOneKey()
          && result instanceof TxnResult.Removed removed
          && removed.count() > 0) {
        ranges.add(new Range(remove.range(), removed.count()));
      }
    }
  }

  /** The number of keys known to be deleted. */
  long deleted() {
    return ranges.stream().mapToLong(range -> range.deleted == null ? 0 : range.deleted).sum();
  }

  /** As in etcd's API, a range without an end has the {@code range_end} 0. */
  void addTo(JsonObject line) {
    JsonArray listed = new JsonArray();
    for (Range range : ranges.subList(0, Math.min(ranges.size(), MAX_RANGES))) {
      byte[] end = range.keys.end();
      JsonObject json =
          ChangeDescription.ofRange(
              Bytes.wrap(range.keys.from()), Bytes.wrap(end == null ? new byte[1] : end));
      if (range.deleted != null) {
        json.addProperty("deleted", range.deleted);
      }
      listed.add(json);
    }
    line.add("ranges", listed);
    if (ranges.size() > MAX_RANGES) {
      line.addProperty("more_ranges", ranges.size() - MAX_RANGES);
    }
    if (index != 0) {
      line.addProperty("index", index);
    }
    line.addProperty("outcome", fate.name());
  }
}
