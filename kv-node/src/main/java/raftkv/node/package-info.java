/**
 * One node at run time: the loop that drives the Raft core, and its connections to requests, peers
 * and disk.
 *
 * <pre>
 *   services, simulated clients          transport, log store
 *        | Requests                            | Receiver, Listener
 *        v                                     v
 *   +---------------------- Inbox: three queues ----------------------+
 *        |
 *        v  one turn of RaftRuntime: tick, completions, peers, clients, expireTimers, takeReady
 *   WriteRouter, ReadRouter, ...  --> RaftNode --> Ready --> log store, transport, state machine
 * </pre>
 *
 * <p>Everything except the inbox belongs to the event loop. Invariants: the entry that is committed
 * at a write's index decides the write's answer (safety rule 3.1). Every request that waits has a
 * deadline, and every queue has a limit. A fenced replica does not serve its state (safety rule
 * 7.1).
 *
 * <p>The package does not depend on gRPC, files, threads, clocks, keys or values, so that the same
 * code runs in production and in simulation.
 */
@NullMarked
package raftkv.node;

import org.jspecify.annotations.NullMarked;
