/**
 * What a transport knows about the other nodes: which are members, and where to look for each. The
 * transports of the server, the simulator and the tests all use it, each with its own type of
 * address. Does no I/O, and depends on {@code raft} only.
 */
@NullMarked
package raftkv.addressbook;

import org.jspecify.annotations.NullMarked;
