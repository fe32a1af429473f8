/**
 * {@code kv-cli backup} and {@code backup-alerts}, and the archiver behind {@code backup --follow}.
 *
 * <pre>
 *   Members --log--> Archiver --MarkCheck--> ArchiveTail --segments--> directory
 *      |                ^                                                  ^
 *      |                | Coverage, which it reports to the cluster        |
 *      +----bases--> ArchiveUpkeep: Recheck, Retention, merges ------------+
 *                                                                          |
 *                                                                          v
 *                                                          OffSiteCopy --> bucket
 * </pre>
 *
 * <p>The archiver reaches the cluster only through {@code Members} and the time only through {@code
 * ArchiverClock}, so that a test can run it for weeks of virtual time.
 */
@NullMarked
package raftkv.cli.backup;

import org.jspecify.annotations.NullMarked;
