/** Tests of the archive format. */
@NullMarked
package raftkv.archive;

import org.jspecify.annotations.NullMarked;
