/**
 * How sizes and times are written in the options of server and command line. Knows neither of them.
 */
@NullMarked
package raftkv.units;

import org.jspecify.annotations.NullMarked;
