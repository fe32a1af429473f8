package raftkv.bench.target;

import java.io.IOException;
import java.util.List;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;

/** Connects to certain kinds of systems. */
public interface TargetFactory {
  /**
   * The address of a system, and how to connect to it.
   *
   * @param endpoints {@code host:port} of each node
   * @param inFlight the maximum number of operations in flight
   * @param connections the number of connections, used in turn if the target supports several
   */
  record Place(List<String> endpoints, int inFlight, int connections) {
    /** Copies the list. */
    public Place {
      endpoints = List.copyOf(endpoints);
    }
  }

  /** The names of the supported targets. */
  Set<String> names();

  /**
   * Connects to a running system that has a leader.
   *
   * @throws IOException if no node answers, or there is no leader
   */
  Target connect(String name, Place place) throws IOException, InterruptedException;

  /** Finds the factory on the class path that supports the name. */
  static TargetFactory of(String name) {
    for (TargetFactory factory : ServiceLoader.load(TargetFactory.class)) {
      if (factory.names().contains(name)) {
        return factory;
      }
    }
    throw new IllegalArgumentException("no target '" + name + "': known are " + known());
  }

  /** The names of all targets on the class path. */
  static Set<String> known() {
    Set<String> known = new TreeSet<>();
    ServiceLoader.load(TargetFactory.class).forEach(factory -> known.addAll(factory.names()));
    return known;
  }
}
