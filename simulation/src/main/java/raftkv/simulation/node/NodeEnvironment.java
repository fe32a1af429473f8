package raftkv.simulation.node;

import java.util.function.Consumer;
import raftkv.raft.NodeId;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.net.Launch;
import raftkv.simulation.net.SimNetwork;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.values.ValueChecker;
import raftkv.simulation.values.ValuePlan;

/**
 * The simulated environment of a node's processes.
 *
 * @param warnings receives what the server would log at WARN
 */
public record NodeEnvironment(
    NodeId id,
    Launch launch,
    Timeline timeline,
    SimDisk disk,
    SimNetwork network,
    NodeTuning tuning,
    PortObserver observer,
    ValuePlan valuePlan,
    ValueChecker values,
    Consumer<String> warnings) {
  /** The environment of processes that are started with other options. */
  NodeEnvironment with(Launch other) {
    return new NodeEnvironment(
        id, other, timeline, disk, network, tuning, observer, valuePlan, values, warnings);
  }

  /** Reports that the node relies on a file from now on, and whether that file was forced. */
  void reportDurable(String file) {
    // Only this file: a new version that is being written beside it need not be forced yet.
    boolean clean = !disk.isDirty(file, file) && !disk.isNameDirty(file, file);
    observer.fileDurable(id, file, clean);
  }
}
