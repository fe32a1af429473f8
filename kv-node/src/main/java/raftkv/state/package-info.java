/**
 * The replicated state: keys and values, sessions, and a hash over both. It is a deterministic
 * function of the committed log. It uses no clock, locale, randomness or iteration order of hash
 * tables.
 *
 * <pre>
 *   model      commands, keys, values, results, and their bytes
 *   store      the tree of keys, which can be captured in O(1)
 *   sessions   the completed requests of each client, and their answers
 *   image      writes a captured state to a snapshot and reads it back
 *
 *   entry ── CommandCodec ──► KvCommand
 *                                │
 *   KvStateMachine ── Sessions ──┤ new, duplicate or refused?
 *        │               │       ▼
 *        │               │    KvStore
 *        └── HashSum ◄───┴───────┘            answer ── AnswerCodec ──► bytes, kept in the session
 * </pre>
 *
 * <p>Invariants: after every entry the incremental hash equals the recomputed one. A captured
 * {@link raftkv.state.store.KvView} never changes. A (client_id, seq_num) takes effect at most
 * once, even after evictions (safety rules 4.1 to 4.7).
 *
 * <p>Depends only on {@code ports}, {@code values}, {@code errors}, {@code raft} and the JDK, not
 * on proto, gRPC or files.
 */
@NullMarked
package raftkv.state;

import org.jspecify.annotations.NullMarked;
