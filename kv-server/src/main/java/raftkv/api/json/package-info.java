/**
 * JSON over HTTP/1.1, onto the gRPC handlers of both APIs (ADR 66).
 *
 * <pre>
 *   Gateway -&gt; Routes -&gt; RequestParser -&gt; JsonCall -&gt; guards and handler
 *                                                            |
 *                       JsonPrinter &lt;- JsonMessage &lt;- JsonResponse
 * </pre>
 *
 * <p>Owned by the loop. Only large messages are parsed and measured on a worker.
 */
@NullMarked
package raftkv.api.json;

import org.jspecify.annotations.NullMarked;
