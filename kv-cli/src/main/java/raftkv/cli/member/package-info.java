/** {@code kv-cli member}: lists and changes the members of a cluster. */
@NullMarked
package raftkv.cli.member;

import org.jspecify.annotations.NullMarked;
