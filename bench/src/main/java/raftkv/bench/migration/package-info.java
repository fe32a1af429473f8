/** The client of {@code bench/import.sh}: fills an etcd, and compares an imported copy with it. */
@NullMarked
package raftkv.bench.migration;

import org.jspecify.annotations.NullMarked;
