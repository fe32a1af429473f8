/**
 * A real cluster inside a test's JVM: {@link raftkv.testing.KvCluster}, and {@link
 * raftkv.testing.KvClusterExtension} for JUnit.
 */
@NullMarked
package raftkv.testing;

import org.jspecify.annotations.NullMarked;
