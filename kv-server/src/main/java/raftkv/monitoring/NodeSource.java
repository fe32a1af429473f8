package raftkv.monitoring;

import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import raftkv.api.TimeMarks;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.ports.ConnectionLimit;
import raftkv.state.KvStateMachine;

/**
 * A running node, as the pages read it.
 *
 * @param watches the number of open watches; called on the loop
 * @param certificateEndMillis when the node's certificate ends; 0 without TLS
 * @param expiringClients how many clients' certificates expire soon; called on the loop
 */
public record NodeSource(
    Requests requests,
    KvStateMachine machine,
    TimeMarks timeMarks,
    ConnectionLimit connections,
    IntSupplier watches,
    LongSupplier certificateEndMillis,
    IntSupplier expiringClients) {

  /** Called on the loop. */
  NodeFacts facts(NodeStatus status) {
    return new NodeFacts(
        status,
        machine.keyCount(),
        machine.sessionCount(),
        machine.usedShareOfClientIds(),
        machine.leases().count(),
        machine.dataBytes(),
        machine.liveBytes(),
        machine.historyBytes(),
        timeMarks.historyAgeNanos(machine, status.store()),
        machine.writes(),
        machine.onlineLimits(),
        watches.getAsInt(),
        connections.clients(),
        connections.maxClients(),
        certificateEndMillis.getAsLong(),
        expiringClients.getAsInt(),
        requests.nowNanos());
  }
}
