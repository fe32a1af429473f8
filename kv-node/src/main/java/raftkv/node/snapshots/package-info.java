/** Takes snapshots of the state, sends them to peers, and installs those that arrive. */
@NullMarked
package raftkv.node.snapshots;

import org.jspecify.annotations.NullMarked;
