/** The leader's part in authentication: it replaces the key that signs tokens. */
@NullMarked
package raftkv.node.auth;

import org.jspecify.annotations.NullMarked;
