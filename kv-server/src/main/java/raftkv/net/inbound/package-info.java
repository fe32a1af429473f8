/**
 * Decides when a client's bytes are parsed, and bounds what clients can make a node hold until a
 * handler sees their requests. docs/internals/budgets.md has the whole path of a request.
 *
 * <pre>
 *   socket, TLS -&gt; ReceiveQueue -&gt; HTTP/2 decoder -&gt; InboundConnection -&gt; gRPC -&gt; Relay
 * </pre>
 *
 * <p>Bytes wait in the {@code ReceiveQueue} until the {@code ClientLane} has CPU time for them (ADR
 * 117). {@code InboundConnection} sheds late calls (ADR 132), and limits open calls and partly
 * received messages (ADR 57). All that runs on the connection's thread, from which {@code Relay}
 * carries the client port's calls to the loop (ADR 116). {@code AbortableCall} lets guards end a
 * call. Knows nothing about services or the contents of messages.
 */
@NullMarked
package raftkv.net.inbound;

import org.jspecify.annotations.NullMarked;
