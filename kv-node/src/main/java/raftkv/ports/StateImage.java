package raftkv.ports;

import raftkv.raft.Membership;

/** A state that was read from a snapshot. {@link StateMachine#restore} uses it once. */
public interface StateImage {
  /** The index of the last applied entry. */
  long index();

  /** The hash of the state, computed from its contents. */
  StateHash hash();

  /** The members according to the log up to that index. */
  Membership membership();
}
