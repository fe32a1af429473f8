/**
 * Watches as clients use them, for both APIs and the simulator: where they start, when they send,
 * progress notifications, limits and shutdown. It knows neither gRPC nor any message format.
 */
@NullMarked
package raftkv.service.watch;

import org.jspecify.annotations.NullMarked;
