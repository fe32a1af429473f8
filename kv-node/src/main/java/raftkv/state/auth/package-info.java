/**
 * Users, roles and token keys of the replicated state, and the checks of a request against them.
 * Nothing here verifies a password or a token, or reads a clock.
 */
@NullMarked
package raftkv.state.auth;

import org.jspecify.annotations.NullMarked;
