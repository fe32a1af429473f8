/** How a request is refused, and why a node stops. Depends on {@code raft} only. */
@NullMarked
package raftkv.errors;

import org.jspecify.annotations.NullMarked;
