/** Tests of the key browser, against real nodes in this JVM. */
@NullMarked
package raftkv.cli.ui;

import org.jspecify.annotations.NullMarked;
