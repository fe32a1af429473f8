/**
 * Spring Integration's {@code LockRegistry} on the locks of {@code kv-client}. No other package of
 * the starter uses Spring Integration, which is an optional dependency.
 */
@NullMarked
package raftkv.spring.lock;

import org.jspecify.annotations.NullMarked;
