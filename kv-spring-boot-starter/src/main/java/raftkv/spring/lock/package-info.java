/**
 * A leader bean, and locks for Spring Integration's {@code LockRegistry}. Only the locks need
 * Spring Integration, which is an optional dependency.
 */
@NullMarked
package raftkv.spring.lock;

import org.jspecify.annotations.NullMarked;
