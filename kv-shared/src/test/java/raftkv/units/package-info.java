/** Tests of the parsers for sizes and times. */
@NullMarked
package raftkv.units;

import org.jspecify.annotations.NullMarked;
