/**
 * Sockets: the network thread, the port that clients and members share, its connection limit, TLS,
 * and protocol detection. This package does not know the node, its APIs or the messages between
 * members.
 */
@NullMarked
package raftkv.net;

import org.jspecify.annotations.NullMarked;
