/** Who a certificate or a connection belongs to. Depends on {@code raft} only. */
@NullMarked
package raftkv.identity;

import org.jspecify.annotations.NullMarked;
