package raftkv.state.store;

import raftkv.ports.StateHash;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvEntry;

/** A mutable sum of item hashes modulo 2^128. Owned by the loop. */
public final class HashSum {
  private long high;
  private long low;

  public void add(ItemHash item) {
    add(item.high(), item.low());
  }

  public void subtract(ItemHash item) {
    subtract(item.high(), item.low());
  }

  public void add(KvEntry entry) {
    add(entry.hashHigh(), entry.hashLow());
  }

  public void subtract(KvEntry entry) {
    subtract(entry.hashHigh(), entry.hashLow());
  }

  public void add(HashSum other) {
    add(other.high, other.low);
  }

  public void subtract(HashSum other) {
    subtract(other.high, other.low);
  }

  public StateHash value() {
    return new StateHash(high, low);
  }

  void add(long itemHigh, long itemLow) {
    low += itemLow;
    high += itemHigh + (Long.compareUnsigned(low, itemLow) < 0 ? 1 : 0);
  }

  void subtract(long itemHigh, long itemLow) {
    high -= itemHigh + (Long.compareUnsigned(low, itemLow) < 0 ? 1 : 0);
    low -= itemLow;
  }
}
