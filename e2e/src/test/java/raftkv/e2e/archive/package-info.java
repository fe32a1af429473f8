/**
 * The real archiver, its upkeep and the restore, over weeks of virtual time and on one thread. Only
 * the cluster, the clocks and the off-site copier are models.
 */
@NullMarked
package raftkv.e2e.archive;

import org.jspecify.annotations.NullMarked;
