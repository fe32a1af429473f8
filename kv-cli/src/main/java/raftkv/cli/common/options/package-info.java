/**
 * The options that commands share, and the client, the credentials and the printer that they
 * configure.
 */
@NullMarked
package raftkv.cli.common.options;

import org.jspecify.annotations.NullMarked;
