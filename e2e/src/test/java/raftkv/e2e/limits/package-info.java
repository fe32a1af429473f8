/**
 * The limits suite takes each dimension of client input to its limit, beyond it, and in pairs, on
 * real processes. During every test, {@code MonitoredCluster} asserts that no node exits, no
 * election happens, and other clients are served. The tag {@code limits} makes Maven run these
 * tests alone.
 */
@NullMarked
package raftkv.e2e.limits;

import org.jspecify.annotations.NullMarked;
