/**
 * {@code kv-cli backup} and {@code backup-alerts}, and the archiver behind {@code backup --follow}.
 *
 * <pre>
 *   Members --log--> LogFollower --MarkCheck--> ArchiveTail --segments--> directory
 *    |  |  ^         (Failover, HistoryCheck)                              ^    |
 *    |  |  +-- ProgressReports: what can be restored                       |    |
 *    |  +--bases--> ArchiveUpkeep: Recheck, Retention, merges -------------+    |
 *    |                                                                          v
 *    +--> BucketHistory --> BucketSurvey --consent--> OffSiteCopy ------------> bucket
 * </pre>
 *
 * <p>{@code Archiver} connects these parts, and runs the loop. It reaches the cluster only through
 * {@code Members} and the time only through {@code ArchiverClock}, so that a test can run it for
 * weeks of virtual time.
 */
@NullMarked
package raftkv.cli.backup;

import org.jspecify.annotations.NullMarked;
