package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.RangeResult;
import raftkv.state.model.TxnResult;

class TxnResultTest {
  private static KvEntry entry(int key) {
    return KvEntry.of(
        Bytes.wrap(new byte[] {(byte) key}),
        KvValue.text(""),
        new KvEntry.Versions(1, 1, 1),
        KvEntry.NO_LEASE);
  }

  private static TxnResult found(List<KvEntry> entries) {
    return new TxnResult.Found(new RangeResult(entries, entries.size(), false));
  }

  @Test
  void entriesAreThoseOfAllResultsInOrder() {
    List<KvEntry> all = List.of(entry(1), entry(2), entry(3), entry(4));
    TxnResult nested = new TxnResult.Branch(true, List.of(found(all.subList(2, 3))));
    List<TxnResult> results =
        List.of(found(all.subList(0, 2)), found(List.of()), nested, found(all.subList(3, 4)));

    assertThat(new TxnResult.Branch(true, results).entries()).isEqualTo(all);
    assertThat(new TxnResult.Branch(true, List.of()).entries()).isEmpty();
  }

  /** A copy would not fit into the heap. */
  @Test
  void entriesAreNotCopied() {
    TxnResult huge = found(Collections.nCopies(1_000_000_000, entry(1)));

    assertThat(new TxnResult.Branch(true, List.of(huge, huge)).entries().size())
        .isEqualTo(2_000_000_000);
  }
}
