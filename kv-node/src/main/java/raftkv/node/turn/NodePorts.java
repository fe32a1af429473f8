package raftkv.node.turn;

import java.util.function.Consumer;
import java.util.function.LongSupplier;
import raftkv.node.contract.NodeFailure;
import raftkv.ports.AdvisoryStore;
import raftkv.ports.FenceStore;
import raftkv.ports.LogStore;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateMachine;
import raftkv.ports.TokenExpiries;
import raftkv.ports.Transport;
import raftkv.ports.ValueStore;
import raftkv.raft.Bytes;

/**
 * The implementations that a node uses.
 *
 * @param machine the state machine, restored from the node's newest snapshot, or empty
 * @param valueCacheBytes the heap for values that are also on disk
 * @param connectionHeapBytes the heap that the clients' connections, calls and watches take
 * @param tokenFile stores the encoded expiries in the background
 * @param deletesFile for the table of dropped deletes
 * @param failures called once, on any thread, when the node cannot continue; must end the process
 */
public record NodePorts(
    LogStore log,
    Transport transport,
    StateMachine machine,
    FenceStore fences,
    SnapshotStore snapshots,
    ValueStore values,
    long valueCacheBytes,
    LongSupplier connectionHeapBytes,
    TokenKeySource tokenKeys,
    TokenExpiries tokenExpiries,
    Consumer<Bytes> tokenFile,
    AdvisoryStore deletesFile,
    Consumer<NodeFailure> failures) {}
