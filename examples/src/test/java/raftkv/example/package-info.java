/** The test of the example, on a cluster from {@code kv-testing}. */
@NullMarked
package raftkv.example;

import org.jspecify.annotations.NullMarked;
