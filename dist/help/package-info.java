/** Generates man pages and shell completion while the packages are built. It is not installed. */
@NullMarked
package help;

import org.jspecify.annotations.NullMarked;
