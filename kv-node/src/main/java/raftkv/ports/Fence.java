package raftkv.ports;

import raftkv.errors.Refusal;

/**
 * Says that this replica's state differs from the majority's. A fenced replica answers nothing from
 * its state until the state has been replaced (safety rule 7.1).
 *
 * @param index the applied index at which the states differ
 * @param own the state hash of this replica at that index
 * @param majority the state hash of the majority at that index
 */
public record Fence(long index, StateHash own, StateHash majority) {
  /** The response of a replica whose state differs from the others', or may differ. */
  public Refusal refusal() {
    return Refusal.notApplied(
            Refusal.Reason.STATE_DIVERGED,
            "this node's state has diverged from the other members': use another node")
        .with("index", index)
        .with("own_hash", own.toString())
        .with("majority_hash", majority.toString());
  }
}
