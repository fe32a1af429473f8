package raftkv.peers;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.MalformedEntry;
import raftkv.ports.EntryCodec;
import raftkv.ports.PeerMessage;
import raftkv.ports.StateHash;
import raftkv.ports.TokenExpiries;
import raftkv.proto.raft.v1.Abilities;
import raftkv.proto.raft.v1.AppendEntries;
import raftkv.proto.raft.v1.AppendEntriesReply;
import raftkv.proto.raft.v1.CoreMessage;
import raftkv.proto.raft.v1.Digest;
import raftkv.proto.raft.v1.DigestWanted;
import raftkv.proto.raft.v1.DroppedDeletes;
import raftkv.proto.raft.v1.LeaseAnswer;
import raftkv.proto.raft.v1.LeaseAsked;
import raftkv.proto.raft.v1.ReadIndex;
import raftkv.proto.raft.v1.Rejection;
import raftkv.proto.raft.v1.RequestVote;
import raftkv.proto.raft.v1.SnapshotWanted;
import raftkv.proto.raft.v1.Standing;
import raftkv.proto.raft.v1.TokensInUse;
import raftkv.raft.Bytes;
import raftkv.raft.Envelope;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.raft.VoterIdentity;

/**
 * Decodes messages, and refuses those that a correct member would not send: it checks ranges,
 * contiguity, terms and checksums. So the Raft core may treat a contradiction as a bug.
 */
final class MessageReader {
  private final NodeId from;
  private final NodeId self;

  /** Creates a reader for the messages of one stream. */
  MessageReader(NodeId from, NodeId self) {
    this.from = from;
    this.self = self;
  }

  /**
   * Decodes a message of the Raft core.
   *
   * @throws BadPeerMessage if a correct member would not have sent it
   */
  PeerMessage.Core core(CoreMessage core) {
    long term = notNegative(core.getTerm(), "term");
    return new PeerMessage.Core(
        new Envelope(from, self, term, message(term, core)), core.getVoterReady());
  }

  /** Decodes a state hash; throws as {@link #core}. */
  PeerMessage.Digest digest(Digest digest) {
    long[] hash = WireBytes.id(digest.getHash(), "hash");
    return new PeerMessage.Digest(
        positive(digest.getIndex(), "index"), new StateHash(hash[0], hash[1]));
  }

  /** Decodes a request for a state hash; throws as {@link #core}. */
  static PeerMessage.DigestWanted digestWanted(DigestWanted wanted) {
    return new PeerMessage.DigestWanted(positive(wanted.getIndex(), "index"));
  }

  /** Decodes a request for a snapshot; throws as {@link #core}. */
  static PeerMessage.LeaseAsked leaseAsked(LeaseAsked asked) {
    return new PeerMessage.LeaseAsked(
        positive(asked.getQuestion(), "question"), asked.getLease(), asked.getRenew());
  }

  static PeerMessage.LeaseAnswer leaseAnswer(LeaseAnswer answer) {
    return new PeerMessage.LeaseAnswer(
        positive(answer.getQuestion(), "question"),
        answer.getExists(),
        notNegative(answer.getTtlMs(), "ttl_ms"),
        notNegative(answer.getLeftMs(), "left_ms"));
  }

  static PeerMessage.TokensInUse tokensInUse(TokensInUse tokens) {
    BadPeerMessage.unless(
        TokenExpiries.isValidSize(tokens.getTable().size()), "a table of tokens of a wrong size");
    return new PeerMessage.TokensInUse(WireBytes.unwrap(tokens.getTable()));
  }

  static PeerMessage.DroppedDeletes droppedDeletes(DroppedDeletes deletes) {
    BadPeerMessage.unless(
        deletes.getTable().size() <= PeerMessage.DroppedDeletes.MAX_BYTES,
        "a table of dropped deletes that is too large");
    // Copied, because the node keeps it.
    return new PeerMessage.DroppedDeletes(Bytes.wrap(deletes.getTable().toByteArray()));
  }

  static PeerMessage.SnapshotWanted snapshotWanted(SnapshotWanted wanted) {
    return new PeerMessage.SnapshotWanted(notNegative(wanted.getMinIndex(), "min_index"));
  }

  private static RaftMessage message(long term, CoreMessage core) {
    return switch (core.getMessageCase()) {
      case PRE_VOTE ->
          new RaftMessage.PreVote(
              positive(core.getPreVote().getProspectiveTerm(), "prospective_term"),
              position(core.getPreVote().getLast(), "last"));
      case PRE_VOTE_REPLY ->
          new RaftMessage.PreVoteReply(
              positive(core.getPreVoteReply().getProspectiveTerm(), "prospective_term"),
              core.getPreVoteReply().getGranted(),
              optionalNode(core.getPreVoteReply().getLeader(), "leader"),
              identity(core.getPreVoteReply().getStanding()));
      case REQUEST_VOTE -> requestVote(term, core.getRequestVote());
      case REQUEST_VOTE_REPLY ->
          new RaftMessage.RequestVoteReply(
              core.getRequestVoteReply().getGranted(),
              identity(core.getRequestVoteReply().getStanding()));
      case APPEND_ENTRIES -> append(term, core.getAppendEntries());
      case APPEND_ENTRIES_REPLY -> appendReply(core.getAppendEntriesReply());
      case TIMEOUT_NOW ->
          new RaftMessage.TimeoutNow(
              notNegative(core.getTimeoutNow().getLastIndex(), "last_index"));
      case READ_INDEX -> readIndex(core.getReadIndex());
      case READ_INDEX_REPLY ->
          new RaftMessage.ReadIndexReply(
              positive(core.getReadIndexReply().getQuestion(), "question"),
              notNegative(core.getReadIndexReply().getReadIndex(), "read_index"),
              core.getReadIndexReply().getProvisional());
      case MESSAGE_NOT_SET -> throw new BadPeerMessage("a message of an unknown kind");
    };
  }

  private static RaftMessage requestVote(long term, RequestVote vote) {
    LogPosition last = position(vote.getLast(), "last");
    BadPeerMessage.unless(last.term() < term, "a candidate's log ends in an earlier term");
    return new RaftMessage.RequestVote(last, vote.getTransfer());
  }

  private static RaftMessage append(long term, AppendEntries append) {
    BadPeerMessage.unless(term >= 1, "no leader in term 0");
    LogPosition prev = position(append.getPrev(), "prev");
    BadPeerMessage.unless(prev.term() <= term, "prev is of a later term");
    BadPeerMessage.unless(append.getQuorumContactAgeNanos() >= -1, "quorum_contact_age_nanos");
    return new RaftMessage.AppendEntries(
        prev,
        entries(term, prev, append),
        notNegative(append.getLeaderCommit(), "leader_commit"),
        positive(append.getRound(), "round"),
        append.getQuorumContactAgeNanos(),
        append.getAnswerMayWait(),
        notNegative(append.getLatenessNanos(), "lateness_nanos"),
        notNegative(append.getOffer(), "offer"));
  }

  @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
  private static List<LogEntry> entries(long term, LogPosition prev, AppendEntries append) {
    int count = append.getEntriesCount();
    if (count == 0) {
      return List.of();
    }
    List<LogEntry> entries = new ArrayList<>(count);
    long index = prev.index();
    long lastTerm = prev.term();
    for (int i = 0; i < count; i++) {
      LogEntry entry = entry(append.getEntries(i));
      BadPeerMessage.unless(entry.index() == ++index, "entries are not contiguous");
      BadPeerMessage.unless(entry.term() >= lastTerm, "the terms of the entries decrease");
      BadPeerMessage.unless(entry.term() <= term, "an entry is of a later term than its leader");
      lastTerm = entry.term();
      entries.add(entry);
    }
    return entries;
  }

  /** Decodes an entry, and checks its checksum. */
  static LogEntry entry(ByteString encoded) {
    try {
      return EntryCodec.decode(WireBytes.unwrap(encoded));
    } catch (MalformedEntry malformed) {
      throw new BadPeerMessage("damaged entry: " + malformed.getMessage());
    }
  }

  private static RaftMessage appendReply(AppendEntriesReply reply) {
    Abilities abilities = reply.getAbilities();
    return new RaftMessage.AppendEntriesReply(
        notNegative(reply.getMatchIndex(), "match_index"),
        notNegative(reply.getRound(), "round"),
        reply.hasRejection() ? rejection(reply.getRejection()) : null,
        identity(reply.getStanding()),
        new raftkv.raft.Abilities(
            abilities.getMayCampaign(), abilities.getMayLead(), abilities.getMayAppend()),
        notNegative(reply.getLatenessNanos(), "lateness_nanos"));
  }

  private static RaftMessage.Rejection rejection(Rejection rejection) {
    raftkv.proto.raft.v1.LogPosition conflict = rejection.getConflict();
    // Term 0 with an index means that the log is too short; this is not an entry's position.
    return new RaftMessage.Rejection(
        positive(rejection.getPrevIndex(), "prev_index"),
        new LogPosition(
            positive(conflict.getIndex(), "conflict.index"),
            notNegative(conflict.getTerm(), "conflict.term")));
  }

  private static LogPosition position(raftkv.proto.raft.v1.LogPosition position, String field) {
    long index = notNegative(position.getIndex(), field);
    long term = notNegative(position.getTerm(), field);
    BadPeerMessage.unless((index == 0) == (term == 0), field + " has only an index or only a term");
    return new LogPosition(index, term);
  }

  private static RaftMessage readIndex(ReadIndex read) {
    return new RaftMessage.ReadIndex(
        positive(read.getQuestion(), "question"),
        read.hasStanding() ? identity(read.getStanding()) : null);
  }

  private static VoterIdentity identity(Standing standing) {
    long[] id = WireBytes.id(standing.getIncarnation(), "incarnation");
    Incarnation incarnation = new Incarnation(id[0], id[1]);
    BadPeerMessage.unless(!incarnation.isNone(), "incarnation is missing");
    int level = standing.getNewestLevel();
    BadPeerMessage.unless(level >= 1, "newest_level is out of range");
    return new VoterIdentity(incarnation, standing.getAdmitted(), level);
  }

  static NodeId node(int value, String field) {
    BadPeerMessage.unless(value >= 1 && value <= NodeId.MAX, field + " is not a node id: " + value);
    return new NodeId(value);
  }

  static @Nullable NodeId optionalNode(int value, String field) {
    return value == 0 ? null : node(value, field);
  }

  private static long notNegative(long value, String field) {
    BadPeerMessage.unless(value >= 0, field + " is out of range");
    return value;
  }

  private static long positive(long value, String field) {
    BadPeerMessage.unless(value >= 1, field + " is out of range");
    return value;
  }
}
