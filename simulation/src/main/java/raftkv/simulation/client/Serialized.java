package raftkv.simulation.client;

import raftkv.service.Draft;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnResult;
import raftkv.state.store.History;

/**
 * Copies results where production serializes them. That reads every value and recomputes its hash,
 * so the checkers see what a client would receive.
 */
final class Serialized {
  private Serialized() {}

  static KvEntry copy(KvEntry entry) {
    KvEntry.Versions versions =
        new KvEntry.Versions(entry.createIndex(), entry.modIndex(), entry.version());
    return KvEntry.of(entry.key(), entry.value(), versions, entry.lease());
  }

  static RangeResult copy(RangeResult range) {
    return new RangeResult(
        range.entries().stream().map(Serialized::copy).toList(), range.count(), range.hasMore());
  }

  static TxnResult.Branch copy(TxnResult.Branch result) {
    return ((Txn.Done) AnswerCodec.decode(new Txn.Done(1, 1, result, false).encode())).result();
  }

  static History.Change copy(History.Change change, boolean withPrevious) {
    KvEntry before = change.before();
    KvEntry after = change.after();
    return new History.Change(
        change.index(),
        before != null && withPrevious ? copy(before) : before,
        after == null ? null : copy(after));
  }

  static Draft<RangeResult> draft(RangeResult range) {
    return new Draft<>(range.entries(), Reply.sizeOf(range.entries()), () -> copy(range));
  }

  static Draft<Txn.Done> draft(Txn.Done done) {
    return Draft.of(
        done.result().entries(),
        () -> new Txn.Done(done.index(), done.revision(), copy(done.result()), false));
  }
}
