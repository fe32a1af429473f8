/**
 * The Raft consensus algorithm, without any I/O: the same inputs always give the same outputs.
 *
 * <p>{@link raftkv.raft.RaftNode} takes inputs: a message from a peer, the time, a proposal, a read
 * request, or the report that a write is durable, that entries are applied, or that a link broke.
 * After a number of inputs it returns one {@link raftkv.raft.Ready}, which says what to write, send
 * and apply. The package does no I/O, starts no thread, reads no clock, draws no randomness of its
 * own and writes no log. The caller does all that.
 *
 * <pre>
 *   tick, step, propose, confirmRead, persisted, applied ...
 *        |
 *        v
 *   RaftNode -- Role (Follower | Candidate | Leader)
 *        |----- StableState    log and hard state, and how much of them is durable
 *        |----- VotingRules    who the members are, and whose answers count
 *        v
 *   Ready: one write, messages, committed entries, confirmed reads, notices
 * </pre>
 *
 * <p>All classes, by what they are for:
 *
 * <pre>
 * Inputs and outputs
 *   RaftNode          takes every input, and makes every change of role
 *   Ready             what the caller has to do after a turn
 *   ReadyBuilder      collects the next Ready
 *   RaftConfig        founders, times and limits of a node
 *   NodeView          a copy of a node's state, for status
 *   Notice            what an operator may want to read in the log
 *   RaftMessage       the messages between nodes
 *   Envelope          a message with sender, receiver and term
 *
 * Roles and rules
 *   Role              what all roles have
 *   Follower          follows the leader of its term
 *   Candidate         asks for pre-votes, then for votes
 *   Leader            replicates, commits, confirms reads
 *   QuorumContact     how recently a majority has followed the leader
 *   Transfer          hands leadership over
 *   MessageRules      terms and votes: the rules that hold in every role
 *   OwedReplies       replies that do not depend on the role
 *   ElectionTimer     when a node campaigns
 *   Lateness          how much longer to wait when a node's loop runs late or warms up
 *   Abilities         whether a node may campaign, lead, and store more
 *   TransferResult    result of a request to hand leadership over
 *   Invariants        the expensive checks of a node's state
 *
 * Log and durability
 *   StableState       everything that belongs on disk
 *   HardState         term, vote and identity
 *   DurableState      what a node finds on its disk at the start
 *   Write             one write for the log store
 *   PendingWrites     writes in flight, and what is durable
 *   StoredLog         the log that a node finds at the start
 *   RaftLog           the log, and how far each entry has got
 *   TermRuns          the term of every index
 *   LogEntries        consecutive entries in memory
 *   LogCursor         reads entries that have left the cache
 *   LogSpan           consecutive entries of one term
 *   LogEntry          one entry
 *   LogPosition       an index and its term
 *   EntryKind         the kinds of entries
 *   EntryFormat       encodes an entry
 *   LogReader         reads the log for peers that lost a part of theirs
 *   SnapshotRules     what a snapshot does to log and state machine
 *   SnapshotMeta      which entries a snapshot covers
 *   Landmarks         where each committed term begins and ends, also after compaction
 *   Fork              proof that two nodes have committed different entries
 *
 * Replication
 *   Followers         what a majority of the voters has reached
 *   Progress          what the leader knows about one follower
 *   Offers            what followers may have committed before their leader
 *   ProposeResult     result of a proposal
 *   DiskSpace         which disk space a proposal may use
 *   SnapshotTransfer  asks the caller to send a snapshot to a follower
 *   MemberLevel       which levels of the replicated state a member's program knows
 *
 * Reads
 *   ReadQueue         a leader's rounds, and the reads that they confirm
 *   ReadQuestions     a follower's reads that wait for its leader
 *   ReadResult        whether a read was accepted
 *   ReadOutcome       what became of an accepted read
 *   Freshness         an estimate of how far a follower's state lags
 *
 * Who votes
 *   VotingRules       decides whose answers count
 *   Quorum            computes majorities
 *   Membership        the members, and the incarnation that counts for each voter
 *   VoterIdentity     what a node says about itself in each answer
 *   OwnIdentity       what the log says about this node itself
 *   MajorityWatch     notices that a majority has lost its data
 *   Settings          body of the first entry: cluster id, members, limits
 *   Admission         body of an ADMIT entry
 *   NodeId            the number of a node
 *   ClusterId         the identity of a cluster
 *   Incarnation       the identity of a node's data
 *
 * Changing the members
 *   Configuration     the members as this node's log has them, for the caller
 *   Standing          what a node is to its cluster
 *   MemberChange      a request to add, remove, replace, update or promote a member
 *   ChangeResult      result of such a request
 *   ChangeRules       decides a request
 *   Roster            body of a CONFIG entry: all members, addresses, removed ids
 *   AdmissionRules    how a leader promotes a learner or readmits a wiped voter
 *   Obstacle          what keeps it from doing so
 *   CatchUp           measures whether a peer has caught up
 *   RollCall          which voters respond
 *
 * Tools
 *   Bytes             an immutable range of bytes
 *   BytesReader       reads the body of an entry
 *   BytesWriter       writes the body of an entry
 *   MalformedBody     a body that cannot be decoded
 *   Check             assertions that stay on in production
 *   Xoshiro256        a random generator that never changes
 * </pre>
 *
 * <p>Words of our own that this package needs (all of them: docs/internals/glossary.md):
 *
 * <ul>
 *   <li><b>matched</b>: the highest index up to which a follower knows that its log equals that of
 *       the current term's leader.
 *   <li><b>durable</b>: forced to the disk of the node that says so. An ack is min(matched,
 *       durable).
 *   <li><b>ticket</b>: the number of a {@link raftkv.raft.Write}. "Ticket n is durable" covers that
 *       write and all earlier ones.
 *   <li><b>turn</b>: one pass of the caller's loop: tick, handle the inputs, expire timers, take
 *       one Ready, perform it.
 *   <li><b>lateness</b>: how late a node's loop wakes, as the caller has measured it; 0 if on time.
 *   <li><b>level</b>: the version of the replicated state's format. A program knows the levels up
 *       to its newest one.
 *   <li><b>incarnation</b>: the identity of a node's data. A node that lost promised bytes
 *       continues under a new one.
 *   <li><b>counts</b>: a vote, echo or ack counts if the log of the node that counts names the
 *       sender's incarnation ({@link raftkv.raft.VotingRules}).
 *   <li><b>partner</b>: a follower that counts, and is a majority together with its leader.
 *   <li><b>offer</b>: tells a partner how far the leader's log is durable, so that it can commit.
 * </ul>
 *
 * <p>The package must not know: gRPC, files, threads, clocks, loggers, keys and values.
 */
@NullMarked
package raftkv.raft;

import org.jspecify.annotations.NullMarked;
