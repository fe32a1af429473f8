/**
 * Links between the members over gRPC.
 *
 * <pre>
 *   node A                                             node B
 *   GrpcTransport                                      GrpcTransport
 *     PeerLink(B)  == Exchange: A's messages ========>   InboundLinks
 *                  &lt;- Hello, Pong, ClusterIdKnown --
 *     ForwardClient == Forward: clients' writes =====>   ForwardServer
 *     SnapshotClient == InstallSnapshot, on its own ==>  SnapshotServer
 *     FetchLogClient -- FetchLog: lost entries ------->  FetchLogServer
 *     MemberClient -- Probe, Join, ForwardMember ---->  MemberServer
 *     InboundLinks &lt;=== Exchange: B's messages ======  PeerLink(A)
 * </pre>
 *
 * <p>Each node dials each peer, and sends all its messages to it on that one stream, replies
 * included. The loop owns the links, and incoming calls arrive on it. The listeners of outgoing
 * calls pass each event on as a task: gRPC may call them on the thread that resolves names, or
 * inside the method that starts or cancels the call.
 *
 * <p>Invariants: a message is delivered only if it came on its sender's newest stream, after a
 * valid Hello (safety rules 1.4, 5.5); the queue of a link is bounded, and new messages are dropped
 * when it is full; everything that peers send is checked here, before the node sees it.
 *
 * <p>The links follow the membership: {@code KnownMembers} says who is a member, {@code
 * AddressBook} where to find it, and {@code OutboundLinks} opens and closes the links.
 *
 * <p>A peer proves its id by a {@code raftkv://} certificate or by the cluster secret ({@code
 * ProofClient}, {@code ProofServer}). {@code PeerRules} says when it has to; {@code CallGate}
 * enforces that for outgoing calls, and {@code SenderCheck} for incoming ones.
 *
 * <p>This package does not know the node, storage, keys or values.
 */
@NullMarked
package raftkv.peers;

import org.jspecify.annotations.NullMarked;
