/** Tests of the commands that need real nodes, which run in the test's process. */
@NullMarked
package raftkv.cli;

import org.jspecify.annotations.NullMarked;
