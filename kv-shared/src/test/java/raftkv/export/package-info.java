/** Tests of the format of exports. */
@NullMarked
package raftkv.export;

import org.jspecify.annotations.NullMarked;
