/** Starts servers and manages their data directories. It does not depend on loads. */
@NullMarked
package raftkv.bench.machine;

import org.jspecify.annotations.NullMarked;
