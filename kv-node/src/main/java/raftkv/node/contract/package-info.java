/**
 * The requests to a node and its answers: the interface between the node and the API, the simulated
 * clients and the tests. Contains only records and one interface.
 */
@NullMarked
package raftkv.node.contract;

import org.jspecify.annotations.NullMarked;
