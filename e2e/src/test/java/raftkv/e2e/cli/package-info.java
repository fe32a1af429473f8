/** Users and TLS as {@code kv-cli} and {@code kv-client} meet them, against real nodes. */
@NullMarked
package raftkv.e2e.cli;

import org.jspecify.annotations.NullMarked;
