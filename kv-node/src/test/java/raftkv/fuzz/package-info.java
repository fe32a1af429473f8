/** Seeded mutation of valid input, for the tests of parsers. */
@NullMarked
package raftkv.fuzz;

import org.jspecify.annotations.NullMarked;
