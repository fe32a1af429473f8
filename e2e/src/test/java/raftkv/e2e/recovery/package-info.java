/** The promise of docs/recovery.md, on real processes whose small ext4 disks really fill up. */
@NullMarked
package raftkv.e2e.recovery;

import org.jspecify.annotations.NullMarked;
