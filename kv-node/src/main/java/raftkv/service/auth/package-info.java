/**
 * Who a caller is, and whether it may read (ADR 69): tokens, passwords, login throttling and the
 * audit log. The rights themselves are replicated state, and writes are authorized at apply.
 *
 * <p>Invariants: no password is hashed on the loop. No password, token or value is logged.
 */
@NullMarked
package raftkv.service.auth;

import org.jspecify.annotations.NullMarked;
