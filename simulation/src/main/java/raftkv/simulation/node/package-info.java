/**
 * One node of the cluster: the production runtime, log, fence and state machine over simulated
 * time, disk and network. Like the server's main class, this package only puts the parts together.
 * The production code does not know that it is simulated.
 *
 * <p>{@link raftkv.simulation.node.SimNode} is a machine whose disk survives restarts; {@link
 * raftkv.simulation.node.NodeRun} is one run of the server on it. {@link
 * raftkv.simulation.node.PortObserver} receives all calls to the node's ports. The checkers use
 * these calls and the network's messages; only those of large values also look at the disk.
 */
@NullMarked
package raftkv.simulation.node;

import org.jspecify.annotations.NullMarked;
