/**
 * Bounds what clients can make a node hold before a handler sees their requests: open calls, and
 * partly received messages (ADR 57). Sits between Netty's HTTP/2 decoder and gRPC, and runs on the
 * connection's thread. {@code Relay} carries the client port's calls from there to the loop (ADR
 * 116). {@code AbortableCall} lets the guards of clients and peers end a call. Knows nothing about
 * services or the contents of messages.
 */
@NullMarked
package raftkv.net.inbound;

import org.jspecify.annotations.NullMarked;
