/** Trains the node's AOT cache while the packages are built. It is not installed. */
@NullMarked
package cache;

import org.jspecify.annotations.NullMarked;
