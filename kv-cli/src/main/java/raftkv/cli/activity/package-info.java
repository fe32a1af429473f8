/** The load of the cluster by client and prefix, for {@code top} and the key browser. */
@NullMarked
package raftkv.cli.activity;

import org.jspecify.annotations.NullMarked;
