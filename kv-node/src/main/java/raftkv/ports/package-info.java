/**
 * The interfaces through which the node uses disk, network, threads and state machine, and the
 * records that they exchange. The implementations are in {@code storage}, {@code peers}, {@code
 * state} and {@code server.runtime}; the simulator has its own. Depends only on {@code raft},
 * {@code errors}, {@code values} and {@code identity}.
 */
@NullMarked
package raftkv.ports;

import org.jspecify.annotations.NullMarked;
