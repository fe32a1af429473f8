/** What differs between Linux, macOS and Windows. */
@NullMarked
package raftkv.os;

import org.jspecify.annotations.NullMarked;
