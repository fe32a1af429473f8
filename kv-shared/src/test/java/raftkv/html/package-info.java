/** Tests of the markup. */
@NullMarked
package raftkv.html;

import org.jspecify.annotations.NullMarked;
