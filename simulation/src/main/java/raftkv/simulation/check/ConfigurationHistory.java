package raftkv.simulation.check;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import raftkv.raft.NodeId;
import raftkv.raft.VoterIdentity;

/**
 * The configurations in one log, oldest first, committed or not. They decide whether a response may
 * have counted at that log's node (safety rules 5.3 and 13.2).
 */
final class ConfigurationHistory {
  private final List<ObservedConfiguration> configurations = new ArrayList<>();

  /** Adds a configuration, unless the history already reaches its index. */
  void add(ObservedConfiguration configuration) {
    if (configuration.index() > latest().index()) {
      configurations.add(configuration);
    }
  }

  void cutAt(long index) {
    configurations.removeIf(configuration -> configuration.index() >= index);
  }

  void clear() {
    configurations.clear();
  }

  ObservedConfiguration latest() {
    return at(Long.MAX_VALUE);
  }

  /** The configuration of the log up to that index. */
  ObservedConfiguration at(long index) {
    return last(configuration -> configuration.index() <= index);
  }

  /** The configuration under which the leader of that term was elected. */
  ObservedConfiguration beforeTerm(long term) {
    return last(configuration -> configuration.position().term() < term);
  }

  private ObservedConfiguration last(Predicate<ObservedConfiguration> condition) {
    for (int i = configurations.size() - 1; i >= 0; i--) {
      if (condition.test(configurations.get(i))) {
        return configurations.get(i);
      }
    }
    return ObservedConfiguration.NONE;
  }

  /** The configuration at that index, and all later ones. */
  List<ObservedConfiguration> since(long index) {
    int first = configurations.size() - 1;
    while (first > 0 && configurations.get(first).index() > index) {
      first--;
    }
    return configurations.subList(Math.max(0, first), configurations.size());
  }

  /** Whether a configuration up to that index names the incarnation. */
  boolean isAdmitted(NodeId node, VoterIdentity identity, long committedIndex) {
    return last(each -> each.index() <= committedIndex && each.names(node, identity.incarnation()))
            .index()
        > 0;
  }

  /** Whether the identity counts in any configuration, even if it was replaced since. */
  boolean mayCount(NodeId node, VoterIdentity identity) {
    return last(each -> each.counts(node, identity)).index() > 0;
  }
}
