/** The client of {@code e2e/large-import}: fills an etcd, and compares an imported copy with it. */
@NullMarked
package raftkv.e2e.migration;

import org.jspecify.annotations.NullMarked;
