/**
 * Compares two servers that speak etcd's v3 API: random programs run on both, and the answers have
 * to be equal.
 *
 * <pre>
 * ProgramGenerator ─ Program ─► ServerComparison ─┬─ ProgramRun on the left ── Transcript ─┐
 *                       ▲                         └─ ProgramRun on the right ─ Transcript ─┤
 *                       └───────── Shrinker ◄───────────────────── Difference ◄────────────┘
 * </pre>
 *
 * <p>Servers choose some numbers themselves: revisions, leases, ids of watches. Programs and
 * transcripts contain a {@link raftkv.e2e.differential.Name} instead, such as {@code r3} for the
 * revision in the answer to step 3. So gaps between revisions make no difference, but their order
 * and equality do.
 *
 * <p>A program has keys with a prefix of its own, so one server runs many programs at a time. A
 * program that compacts, reads all keys or has users runs alone, without a prefix. Only then are
 * the revisions in the headers of answers compared, because nobody else moves them.
 *
 * <p>{@code WatchGenerator} adds clients that resume from the revision in a header, clients that do
 * not wait for {@code created}, and the first revision of a new store.
 *
 * <p>Files in {@code src/test/resources/etcd} are transcripts of a real etcd. They are replayed
 * against the product in ordinary tests.
 */
@NullMarked
package raftkv.e2e.differential;

import org.jspecify.annotations.NullMarked;
