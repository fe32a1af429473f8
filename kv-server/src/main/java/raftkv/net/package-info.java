/**
 * Sockets: the network threads, the port for everybody and the one for clients, their limit, TLS,
 * and protocol detection. This package does not know the node, its APIs or the messages between
 * members.
 */
@NullMarked
package raftkv.net;

import org.jspecify.annotations.NullMarked;
