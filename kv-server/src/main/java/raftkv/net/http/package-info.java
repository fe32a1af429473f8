/**
 * The HTTP/1.1 server of {@code --port}, the client port and the monitoring port (ADR 66). Netty
 * parses requests; this package bounds them and writes responses at the client's pace. It knows no
 * paths.
 *
 * <pre>
 *   RequestDecoder -&gt; HttpConnection -&gt; HttpHandler
 *                                           |
 *           socket &lt;- ResponseWriter &lt;- Exchange
 * </pre>
 *
 * <p>Everything is owned by the port's network thread.
 */
@NullMarked
package raftkv.net.http;

import org.jspecify.annotations.NullMarked;
