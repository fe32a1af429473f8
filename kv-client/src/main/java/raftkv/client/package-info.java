/**
 * The client library. Start with {@link raftkv.client.KvClient}: the blocking API. {@link
 * raftkv.client.AsyncKv} is its asynchronous form, {@link raftkv.client.ClusterCalls} has the
 * administrative calls, and {@link raftkv.client.AuthCalls} manages users.
 *
 * <pre>
 *   KvClient --&gt; AsyncKv --&gt; Engine           owns all state, on one thread: the event loop
 *                              |-- Contract        admits calls, guards callbacks, ends all waits
 *                              |-- PendingRequest  one request; performs the steps of its Attempts
 *                              |-- SessionPool     sequence numbers for this client's writes
 *                              |-- Login           the token; one LoginRound at a time
 *                              |-- SharedTimer     one timer for the deadlines of all requests
 *                              |-- Endpoint        checks its connection, and finds a better one
 *                              |     |-- Dialer       when and where to connect
 *                              |     '-- NodeChannel  one connection, with its Pipeline
 *                              '-- ErrorReader     turns a gRPC status into a CopyFailure
 *
 *   Lock, Election --&gt; LockAttempt --&gt; Lease          kept alive in the background
 *                                  '--&gt; ResumingWatch  goes on at the next node; also for
 *                                                      Watch, WatchPublisher and CacheFeed
 *
 *   Registration --&gt; Lease, ResumingWatch  reads its key after each change, and puts it back
 *
 *   KvCache --&gt; CacheFeed  lists and watches; publishes each CacheView, which wraps an EntryTree
 * </pre>
 *
 * <p>{@link raftkv.client.session} decides alone whether and where a request is sent again. The
 * retries of gRPC are off, because {@code Attempts} has to know of every copy that was sent.
 *
 * <p>A new request needs a method in {@code Writes} or {@code Reads}, which makes its message, a
 * result that reads the response, and a method in {@code AsyncKv} and {@code KvClient}. Each public
 * method needs a case in {@code ClientContractTest}.
 */
@NullMarked
package raftkv.client;

import org.jspecify.annotations.NullMarked;
