/**
 * Locks and elections for clients that let the server wait. Knows no gRPC, and runs on the loop.
 *
 * <pre>
 *   LockService --&gt; Waiter            one Lock or Campaign call
 *               --&gt; LeaderObserver    one Observe stream
 *                      |
 *                      v
 *   Lines ------&gt; WaitingLine         the keys under one name by age, shared by its calls
 * </pre>
 *
 * <p>The replicated state holds only ordinary keys, see {@link raftkv.service.lock.LockCommands}.
 */
@NullMarked
package raftkv.service.lock;

import org.jspecify.annotations.NullMarked;
