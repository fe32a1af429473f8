package raftkv.raft;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Writes messages, entries and notices as text: node@term, index@term, arrows. */
final class Notation {
  private Notation() {}

  static String entry(LogEntry entry) {
    String kind = entry.kind().name().toLowerCase(Locale.ROOT);
    String what =
        switch (entry.kind()) {
          case COMMAND -> TestFormat.text(entry.body());
          case ADMIT -> kind + " " + Admission.decode(entry.body()).node();
          case CONFIG ->
              Roster.decode(entry.body()).members().stream()
                  .map(member -> member.node() + (member.replica() ? "r" : ""))
                  .collect(Collectors.joining(" ", kind + " {", "}"));
          default -> kind;
        };
    return entry.position() + " " + what;
  }

  static String entries(List<LogEntry> entries) {
    if (entries.size() <= 4) {
      return entries.stream().map(Notation::entry).collect(Collectors.joining(", ", "[", "]"));
    }
    LogEntry last = entries.getLast();
    return "[" + entry(entries.get(0)) + " .. " + entry(last) + "]";
  }

  static String message(Envelope envelope) {
    return envelope.from()
        + "@"
        + envelope.term()
        + " → "
        + envelope.to()
        + " "
        + text(envelope.message());
  }

  static String write(Write write) {
    StringBuilder text = new StringBuilder("write ").append(write.ticket());
    HardState hard = write.hardState();
    text.append(": term ").append(hard.term()).append(", vote ").append(orNone(hard.votedFor()));
    SnapshotMeta reset = write.reset();
    if (hard.admitted()) {
      text.append(", admitted");
    }
    if (reset != null) {
      text.append(", reset to ").append(reset.lastIncluded());
    }
    if (write.cutAt() > 0) {
      text.append(", cut at ").append(write.cutAt());
    }
    if (!write.entries().isEmpty()) {
      text.append(", ").append(entries(write.entries()));
    }
    return text.toString();
  }

  static String orNone(@Nullable Object value) {
    return value == null ? "none" : value.toString();
  }

  static String list(List<?> values) {
    return values.stream().map(Object::toString).collect(Collectors.joining(", "));
  }

  /** Leaves out the upper bits of a question's number, which are random in each run. */
  private static long number(long question) {
    return question & 0xf_ffff;
  }

  private static String text(RaftMessage any) {
    return switch (any) {
      case RaftMessage.PreVote message ->
          "PreVote for term " + message.prospectiveTerm() + ", last " + message.last();
      case RaftMessage.PreVoteReply message ->
          "pre-vote "
              + (message.granted() ? "granted" : "refused")
              + " for term "
              + message.prospectiveTerm()
              + (message.leader() == null ? "" : ", follows " + message.leader());
      case RaftMessage.RequestVote message ->
          "RequestVote, last " + message.last() + (message.transfer() ? ", transfer" : "");
      case RaftMessage.RequestVoteReply message ->
          message.granted() ? "vote granted" + level(message.identity()) : "vote refused";
      case RaftMessage.AppendEntries message -> append(message);
      case RaftMessage.AppendEntriesReply message -> appendReply(message);
      case RaftMessage.TimeoutNow message -> "TimeoutNow, last " + message.lastIndex();
      case RaftMessage.ReadIndex message -> "ReadIndex? question " + number(message.question());
      case RaftMessage.ReadIndexReply message ->
          message.readIndex() == 0
              ? "no read index, question " + number(message.question())
              : "ReadIndex "
                  + message.readIndex()
                  + (message.provisional() ? " if it commits" : "")
                  + ", question "
                  + number(message.question());
    };
  }

  private static String append(RaftMessage.AppendEntries message) {
    return "Append "
        + (message.entries().isEmpty() ? "" : entries(message.entries()) + " ")
        + "behind "
        + message.prev()
        + ", commit "
        + message.leaderCommit()
        + (message.offer() == 0 ? "" : ", offer " + message.offer())
        + ", round "
        + message.round()
        + (message.answerMayWait() || message.entries().isEmpty() ? "" : ", answer now")
        + late(message.latenessNanos());
  }

  private static String appendReply(RaftMessage.AppendEntriesReply message) {
    RaftMessage.Rejection rejection = message.rejection();
    return "matched "
        + message.matchIndex()
        + ", round "
        + message.round()
        + (rejection == null
            ? ""
            : ", refused behind " + rejection.prevIndex() + ", conflict " + rejection.conflict())
        + (message.abilities().mayLead() ? "" : ", may not lead")
        + late(message.latenessNanos())
        + level(message.identity());
  }

  /** The newest level that the sender's program knows; most scripts have only the first. */
  private static String level(VoterIdentity identity) {
    return identity.newestLevel() == 1 ? "" : ", knows level " + identity.newestLevel();
  }

  private static String late(long nanos) {
    return nanos == 0 ? "" : ", late " + nanos / 1_000_000 + " ms";
  }
}
