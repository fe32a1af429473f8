package raftkv.ports;

/**
 * Says that this replica's state differs from the majority's. A fenced replica answers nothing from
 * its state until the state has been replaced (safety rule 7.1).
 *
 * @param index the applied index at which the states differ
 * @param own the state hash of this replica at that index
 * @param majority the state hash of the majority at that index
 */
public record Fence(long index, StateHash own, StateHash majority) {}
