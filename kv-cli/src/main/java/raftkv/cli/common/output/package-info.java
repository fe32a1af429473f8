/** The terminal, and results as text, JSON or raw. Knows no option and sends no request. */
@NullMarked
package raftkv.cli.common.output;

import org.jspecify.annotations.NullMarked;
