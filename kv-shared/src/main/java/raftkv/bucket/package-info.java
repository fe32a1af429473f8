/**
 * What {@code kv-cli}, which writes the off-site copy, and {@code kv-server}, which reads it, both
 * know about object storage. Internal. The S3 client is in {@code kv-s3}, and loaded on demand.
 *
 * <pre>
 *   s3://BUCKET/PREFIX/CLUSTER/base-INDEX.snap        the files of an archive
 *                              log-FIRST-LAST.seg
 *                              kv-backup-TIME.snap    single backups
 *                      restores/FIRST-LAST-ID-TAG     the indexes that a restore has taken
 *                               write-check           empty; shows that a restore may record them
 * </pre>
 */
@NullMarked
package raftkv.bucket;

import org.jspecify.annotations.NullMarked;
