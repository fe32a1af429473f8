/** The archiver behind {@code backup --follow}, and the files that backups are written to. */
@NullMarked
package raftkv.cli.backup;

import org.jspecify.annotations.NullMarked;
