/**
 * Starts a node. {@link raftkv.boot.Node#open} reads the data directory, has a damaged log
 * repaired, and connects storage, state, loop and request layer. The server, the simulator and the
 * tests all call it, each with a {@link raftkv.boot.Platform} of its own.
 *
 * <p>Has no sockets, threads or clocks, and knows neither gRPC nor the options.
 */
@NullMarked
package raftkv.boot;

import org.jspecify.annotations.NullMarked;
