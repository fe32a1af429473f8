package raftkv.peers;

import java.util.List;
import raftkv.ports.PeerMessage;
import raftkv.proto.raft.v1.Abilities;
import raftkv.proto.raft.v1.AppendEntries;
import raftkv.proto.raft.v1.AppendEntriesReply;
import raftkv.proto.raft.v1.CoreMessage;
import raftkv.proto.raft.v1.Digest;
import raftkv.proto.raft.v1.DigestWanted;
import raftkv.proto.raft.v1.DroppedDeletes;
import raftkv.proto.raft.v1.ExchangeRequest;
import raftkv.proto.raft.v1.LeaseAnswer;
import raftkv.proto.raft.v1.LeaseAsked;
import raftkv.proto.raft.v1.LogPosition;
import raftkv.proto.raft.v1.PreVote;
import raftkv.proto.raft.v1.PreVoteReply;
import raftkv.proto.raft.v1.ReadIndex;
import raftkv.proto.raft.v1.ReadIndexReply;
import raftkv.proto.raft.v1.Rejection;
import raftkv.proto.raft.v1.RequestVote;
import raftkv.proto.raft.v1.RequestVoteReply;
import raftkv.proto.raft.v1.SnapshotWanted;
import raftkv.proto.raft.v1.Standing;
import raftkv.proto.raft.v1.TimeoutNow;
import raftkv.proto.raft.v1.TokensInUse;
import raftkv.raft.LogEntry;
import raftkv.raft.RaftMessage;
import raftkv.raft.VoterIdentity;

/** Encodes the messages that a node sends. {@link MessageReader} decodes them. */
final class MessageWriter {
  private MessageWriter() {}

  static ExchangeRequest frame(PeerMessage message) {
    ExchangeRequest.Builder frame = ExchangeRequest.newBuilder();
    return switch (message) {
      case PeerMessage.Core(var envelope, boolean isVoterReady) -> {
        CoreMessage.Builder fields =
            CoreMessage.newBuilder().setTerm(envelope.term()).setVoterReady(isVoterReady);
        yield frame.setCore(core(fields, envelope.message())).build();
      }
      case PeerMessage.Digest(long index, var hash) ->
          frame
              .setDigest(
                  Digest.newBuilder()
                      .setIndex(index)
                      .setHash(WireBytes.of(hash.high(), hash.low())))
              .build();
      case PeerMessage.DigestWanted(long index) ->
          frame.setDigestWanted(DigestWanted.newBuilder().setIndex(index)).build();
      case PeerMessage.LeaseAsked asked -> frame.setLeaseAsked(leaseAsked(asked)).build();
      case PeerMessage.LeaseAnswer answer -> frame.setLeaseAnswer(leaseAnswer(answer)).build();
      case PeerMessage.ValueRequest request ->
          frame.setValueRequest(ValueCodec.encode(request)).build();
      case PeerMessage.ValueResponse response ->
          frame.setValueResponse(ValueCodec.encode(response)).build();
      case PeerMessage.SnapshotWanted(long minIndex) ->
          frame.setSnapshotWanted(SnapshotWanted.newBuilder().setMinIndex(minIndex)).build();
      case PeerMessage.TokensInUse(var table) ->
          frame.setTokensInUse(TokensInUse.newBuilder().setTable(WireBytes.wrap(table))).build();
      case PeerMessage.DroppedDeletes(var table) ->
          frame
              .setDroppedDeletes(DroppedDeletes.newBuilder().setTable(WireBytes.wrap(table)))
              .build();
    };
  }

  private static LeaseAsked.Builder leaseAsked(PeerMessage.LeaseAsked asked) {
    return LeaseAsked.newBuilder()
        .setQuestion(asked.question())
        .setLease(asked.lease())
        .setRenew(asked.renew());
  }

  private static LeaseAnswer.Builder leaseAnswer(PeerMessage.LeaseAnswer answer) {
    return LeaseAnswer.newBuilder()
        .setQuestion(answer.question())
        .setExists(answer.exists())
        .setTtlMs(answer.ttlMillis())
        .setLeftMs(answer.leftMillis());
  }

  // A table with a line for each kind of message.
  private static CoreMessage core(CoreMessage.Builder core, RaftMessage message) {
    return switch (message) {
      case RaftMessage.AppendEntries append -> core.setAppendEntries(append(append)).build();
      case RaftMessage.AppendEntriesReply reply ->
          core.setAppendEntriesReply(appendReply(reply)).build();
      case RaftMessage.PreVote preVote -> core.setPreVote(preVote(preVote)).build();
      case RaftMessage.PreVoteReply reply -> core.setPreVoteReply(preVoteReply(reply)).build();
      case RaftMessage.RequestVote vote -> core.setRequestVote(requestVote(vote)).build();
      case RaftMessage.RequestVoteReply reply ->
          core.setRequestVoteReply(requestVoteReply(reply)).build();
      case RaftMessage.TimeoutNow(long lastIndex) ->
          core.setTimeoutNow(TimeoutNow.newBuilder().setLastIndex(lastIndex)).build();
      case RaftMessage.ReadIndex read -> core.setReadIndex(readIndex(read)).build();
      case RaftMessage.ReadIndexReply reply ->
          core.setReadIndexReply(readIndexReply(reply)).build();
    };
  }

  private static AppendEntries append(RaftMessage.AppendEntries append) {
    AppendEntries.Builder builder =
        AppendEntries.newBuilder()
            .setPrev(position(append.prev()))
            .setLeaderCommit(append.leaderCommit())
            .setOffer(append.offer())
            .setRound(append.round())
            .setQuorumContactAgeNanos(append.quorumContactAgeNanos())
            .setAnswerMayWait(append.answerMayWait())
            .setLatenessNanos(append.latenessNanos());
    List<LogEntry> entries = append.entries();
    for (int i = 0; i < entries.size(); i++) {
      builder.addEntries(WireBytes.wrap(entries.get(i).encoded()));
    }
    return builder.build();
  }

  private static AppendEntriesReply appendReply(RaftMessage.AppendEntriesReply reply) {
    AppendEntriesReply.Builder builder =
        AppendEntriesReply.newBuilder()
            .setMatchIndex(reply.matchIndex())
            .setRound(reply.round())
            .setStanding(identity(reply.identity()))
            .setLatenessNanos(reply.latenessNanos())
            .setAbilities(
                Abilities.newBuilder()
                    .setMayCampaign(reply.abilities().mayCampaign())
                    .setMayLead(reply.abilities().mayLead())
                    .setMayAppend(reply.abilities().mayAppend()));
    RaftMessage.Rejection rejection = reply.rejection();
    if (rejection != null) {
      builder.setRejection(
          Rejection.newBuilder()
              .setPrevIndex(rejection.prevIndex())
              .setConflict(position(rejection.conflict())));
    }
    return builder.build();
  }

  private static PreVote preVote(RaftMessage.PreVote preVote) {
    return PreVote.newBuilder()
        .setProspectiveTerm(preVote.prospectiveTerm())
        .setLast(position(preVote.last()))
        .build();
  }

  private static PreVoteReply preVoteReply(RaftMessage.PreVoteReply reply) {
    PreVoteReply.Builder builder =
        PreVoteReply.newBuilder()
            .setProspectiveTerm(reply.prospectiveTerm())
            .setGranted(reply.granted())
            .setStanding(identity(reply.identity()));
    if (reply.leader() != null) {
      builder.setLeader(reply.leader().value());
    }
    return builder.build();
  }

  private static RequestVote requestVote(RaftMessage.RequestVote vote) {
    return RequestVote.newBuilder()
        .setLast(position(vote.last()))
        .setTransfer(vote.transfer())
        .build();
  }

  private static RequestVoteReply requestVoteReply(RaftMessage.RequestVoteReply reply) {
    return RequestVoteReply.newBuilder()
        .setGranted(reply.granted())
        .setStanding(identity(reply.identity()))
        .build();
  }

  private static ReadIndex readIndex(RaftMessage.ReadIndex read) {
    ReadIndex.Builder builder = ReadIndex.newBuilder().setQuestion(read.question());
    VoterIdentity identity = read.identity();
    if (identity != null) {
      builder.setStanding(identity(identity));
    }
    return builder.build();
  }

  private static ReadIndexReply readIndexReply(RaftMessage.ReadIndexReply reply) {
    return ReadIndexReply.newBuilder()
        .setQuestion(reply.question())
        .setReadIndex(reply.readIndex())
        .setProvisional(reply.provisional())
        .build();
  }

  private static LogPosition position(raftkv.raft.LogPosition position) {
    return LogPosition.newBuilder().setIndex(position.index()).setTerm(position.term()).build();
  }

  private static Standing identity(VoterIdentity identity) {
    return Standing.newBuilder()
        .setIncarnation(WireBytes.ofIncarnation(identity.incarnation()))
        .setAdmitted(identity.admitted())
        .setNewestLevel(identity.newestLevel())
        .build();
  }
}
