/** The clients of {@code bench/leases.sh}: many idle leases, and many renewed ones. */
@NullMarked
package raftkv.bench.leases;

import org.jspecify.annotations.NullMarked;
