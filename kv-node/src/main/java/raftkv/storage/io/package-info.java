/** Classifies and describes failed file operations. Knows nothing about the files' contents. */
@NullMarked
package raftkv.storage.io;

import org.jspecify.annotations.NullMarked;
