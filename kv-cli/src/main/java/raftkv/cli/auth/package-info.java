/** {@code kv-cli user}, {@code role} and {@code auth}: users, their permissions, and the switch. */
@NullMarked
package raftkv.cli.auth;

import org.jspecify.annotations.NullMarked;
