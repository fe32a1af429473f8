/**
 * What differs between Linux, macOS and Windows. It is in this module because the archive, {@code
 * kv-cli} and {@code kv-server} all need it. It is internal: programs must not use it.
 */
@NullMarked
package raftkv.os;

import org.jspecify.annotations.NullMarked;
