package raftkv.raft;

import java.util.List;

/**
 * Which of a set of voters their leader can rely on (safety rule 13.7).
 *
 * @param voters the size of the set
 * @param absent those that are silent, wiped or unable to store entries, in ascending order
 */
record RollCall(int voters, List<NodeId> absent) {
  /** How many more may fail before the majority is lost; negative if it is lost. */
  int spare() {
    return voters - absent.size() - Quorum.majorityOf(voters);
  }

  boolean hasMajority() {
    return spare() >= 0;
  }
}
