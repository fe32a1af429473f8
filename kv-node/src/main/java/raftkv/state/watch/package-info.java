/**
 * Watches: who is told of which changes. A watch is a position in the history and not a queue, so
 * it costs nothing while nothing of its range changes, and a slow receiver delays nobody.
 */
@NullMarked
package raftkv.state.watch;

import org.jspecify.annotations.NullMarked;
