/**
 * A captured state as a stream of items. It is written to a snapshot while the node continues, and
 * each item is checked when it is read back.
 */
@NullMarked
package raftkv.state.image;

import org.jspecify.annotations.NullMarked;
