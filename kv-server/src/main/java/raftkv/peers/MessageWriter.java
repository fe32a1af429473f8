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
    if (message instanceof PeerMessage.Core core) {
      CoreMessage.Builder fields =
          CoreMessage.newBuilder()
              .setTerm(core.envelope().term())
              .setVoterReady(core.isVoterReady());
      return frame.setCore(core(fields, core.envelope().message())).build();
    }
    if (message instanceof PeerMessage.Digest digest) {
      return frame
          .setDigest(
              Digest.newBuilder()
                  .setIndex(digest.index())
                  .setHash(WireBytes.of(digest.hash().high(), digest.hash().low())))
          .build();
    }
    if (message instanceof PeerMessage.DigestWanted wanted) {
      return frame.setDigestWanted(DigestWanted.newBuilder().setIndex(wanted.index())).build();
    }
    if (message instanceof PeerMessage.LeaseAsked asked) {
      return frame.setLeaseAsked(leaseAsked(asked)).build();
    }
    if (message instanceof PeerMessage.LeaseAnswer answer) {
      return frame.setLeaseAnswer(leaseAnswer(answer)).build();
    }
    if (message instanceof PeerMessage.ValueRequest request) {
      return frame.setValueRequest(ValueCodec.encode(request)).build();
    }
    if (message instanceof PeerMessage.ValueResponse response) {
      return frame.setValueResponse(ValueCodec.encode(response)).build();
    }
    if (message instanceof PeerMessage.SnapshotWanted wanted) {
      return frame
          .setSnapshotWanted(SnapshotWanted.newBuilder().setMinIndex(wanted.minIndex()))
          .build();
    }
    return tableFrame(message);
  }

  private static ExchangeRequest tableFrame(PeerMessage message) {
    ExchangeRequest.Builder frame = ExchangeRequest.newBuilder();
    if (message instanceof PeerMessage.DroppedDeletes deletes) {
      return frame
          .setDroppedDeletes(DroppedDeletes.newBuilder().setTable(WireBytes.wrap(deletes.table())))
          .build();
    }
    if (message instanceof PeerMessage.TokensInUse tokens) {
      return frame
          .setTokensInUse(TokensInUse.newBuilder().setTable(WireBytes.wrap(tokens.table())))
          .build();
    }
    throw new IllegalArgumentException("no frame for " + message.getClass());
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
    if (message instanceof RaftMessage.AppendEntries append) {
      return core.setAppendEntries(append(append)).build();
    }
    if (message instanceof RaftMessage.AppendEntriesReply reply) {
      return core.setAppendEntriesReply(appendReply(reply)).build();
    }
    if (message instanceof RaftMessage.PreVote preVote) {
      return core.setPreVote(preVote(preVote)).build();
    }
    if (message instanceof RaftMessage.PreVoteReply reply) {
      return core.setPreVoteReply(preVoteReply(reply)).build();
    }
    if (message instanceof RaftMessage.RequestVote vote) {
      return core.setRequestVote(requestVote(vote)).build();
    }
    if (message instanceof RaftMessage.RequestVoteReply reply) {
      return core.setRequestVoteReply(requestVoteReply(reply)).build();
    }
    if (message instanceof RaftMessage.TimeoutNow now) {
      return core.setTimeoutNow(TimeoutNow.newBuilder().setLastIndex(now.lastIndex())).build();
    }
    if (message instanceof RaftMessage.ReadIndex read) {
      return core.setReadIndex(readIndex(read)).build();
    }
    if (message instanceof RaftMessage.ReadIndexReply reply) {
      return core.setReadIndexReply(readIndexReply(reply)).build();
    }
    throw new IllegalArgumentException("no frame for " + message.getClass());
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
