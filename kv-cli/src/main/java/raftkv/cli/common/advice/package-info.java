/** Explains a failed request or a key that was not found, and says what the user can do. */
@NullMarked
package raftkv.cli.common.advice;

import org.jspecify.annotations.NullMarked;
