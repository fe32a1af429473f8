/** Reads stdin and files, as bytes or as lines of text. Prints nothing. */
@NullMarked
package raftkv.cli.common.input;

import org.jspecify.annotations.NullMarked;
