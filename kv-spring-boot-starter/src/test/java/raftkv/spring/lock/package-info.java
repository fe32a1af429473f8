/** Tests of the lock registry on real clusters. */
@NullMarked
package raftkv.spring.lock;

import org.jspecify.annotations.NullMarked;
