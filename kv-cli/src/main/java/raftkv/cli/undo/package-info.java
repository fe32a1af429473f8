/** Times of changes, differences between values, and reverts. Prints nothing and asks nothing. */
@NullMarked
package raftkv.cli.undo;

import org.jspecify.annotations.NullMarked;
