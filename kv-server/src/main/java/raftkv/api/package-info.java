/**
 * What all public APIs share: the gRPC server, the guards around every call, errors, and the link
 * between a call and the outbound budget. The APIs in the subpackages only translate; {@code
 * service} sequences a request. Handlers run on the node's loop (ADR 35).
 *
 * <p>Invariants: every call gets one response. An unknown outcome is never reported as a failure.
 */
@NullMarked
package raftkv.api;

import org.jspecify.annotations.NullMarked;
