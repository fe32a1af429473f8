/**
 * Simulated disks: calls take time and can fail, writes can be lost or misdirected, bits can flip,
 * and a power cut loses data that was not forced.
 *
 * <p>A {@link raftkv.simulation.disk.SimDisk} records the begin and end of every call, on the clock
 * of the worker that made it. A power cut keeps the effect of ended calls, a part of the call under
 * way, and nothing of later ones. Each 512-byte sector that was written and not forced survives or
 * is lost at random; a sector that is half written is a separate fault. Of the directory changes
 * that were not forced, the first ones survive, up to a random point.
 *
 * <p>{@link raftkv.simulation.disk.DiskFaults} decides how long calls take and which of them fail.
 * {@link raftkv.simulation.disk.BitRot} flips bits of stored data.
 */
@NullMarked
package raftkv.simulation.disk;

import org.jspecify.annotations.NullMarked;
