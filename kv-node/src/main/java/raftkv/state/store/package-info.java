/**
 * The keys and their values in a copy-on-write B+tree. A capture takes O(1), and a captured {@link
 * raftkv.state.store.KvView} never changes.
 */
@NullMarked
package raftkv.state.store;

import org.jspecify.annotations.NullMarked;
