/** Requests that several commands make, and what their responses mean. Knows no option. */
@NullMarked
package raftkv.cli.common.cluster;

import org.jspecify.annotations.NullMarked;
