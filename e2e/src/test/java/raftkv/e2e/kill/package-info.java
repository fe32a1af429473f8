/**
 * Tests in which clients write and read without pause while nodes are killed, paused and restarted.
 * They check that no write is lost or applied twice and that no read is stale.
 *
 * <p>{@link raftkv.e2e.kill.Load} runs the clients, {@link raftkv.e2e.kill.Faults} injects the
 * faults, and {@link raftkv.e2e.kill.Audit} checks the data afterwards. {@link
 * raftkv.e2e.kill.KillRunIT} kills leaders, and {@link raftkv.e2e.kill.WipeRunIT} deletes disks.
 * {@code mvn -Plong verify} does short runs, and {@code .ci/release tests} does longer ones. {@link
 * raftkv.e2e.kill.UpgradeRun} upgrades a cluster from the newest release, which {@code e2e/upgrade}
 * builds. {@link raftkv.e2e.kill.MembersRunIT} exchanges all members, and {@link
 * raftkv.e2e.kill.InterruptedChangesIT} kills nodes in the middle of a membership change. {@link
 * raftkv.e2e.kill.ArchiveRunIT} kills leaders and the archiver, and restores the archive.
 */
@NullMarked
package raftkv.e2e.kill;

import org.jspecify.annotations.NullMarked;
