package raftkv.admin.restore;

import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import raftkv.raft.Admission;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.raft.Roster;
import raftkv.raft.Settings;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.Principal;
import raftkv.state.model.RequestIdentity;

/** Describes a log entry in a few words. Shows only the sizes of values and secrets. */
public final class EntryDescription {
  private EntryDescription() {}

  public static String of(LogEntry entry) {
    try {
      return switch (entry.kind()) {
        case NOOP -> "no-op: the beginning of a term, or a test write before a removal";
        case COMMAND -> command(CommandCodec.decode(entry.body())) + caller(entry.body());
        case SETTINGS -> settings(Settings.decode(entry.body()));
        case ADMIT -> admission(Admission.decode(entry.body()));
        case CONFIG -> roster(Roster.decode(entry.body()));
        case MEMBERS -> "a reserved kind, which this version does not know";
      };
    } catch (IllegalArgumentException malformed) {
      return "cannot be decoded: " + malformed.getMessage();
    }
  }

  public static String text(Bytes bytes) {
    return new String(bytes.toByteArray(), StandardCharsets.UTF_8);
  }

  /** Replaces the characters that control a terminal, end a line or reorder the text. */
  public static String printable(String value) {
    return value.replaceAll("[\\p{Cc}\\x{2028}-\\x{202e}\\x{2066}-\\x{2069}\\x{feff}]", "?");
  }

  static String command(KvCommand command) {
    StringBuilder words = new StringBuilder(command.kind().toString());
    if (command instanceof KvCommand.OfKey operation) {
      words.append(' ').append(text(operation.key()));
      if (operation.value() != null) {
        words.append(" (").append(operation.valueBytes()).append(" bytes)");
      }
    }
    if (command instanceof AuthCommand auth) {
      words.append(' ').append(auth.change());
    }
    RequestIdentity identity = command.identity();
    if (identity != null) {
      words.append(" by ").append(text(identity.clientId()));
      words.append(" number ").append(identity.seqNum());
    }
    return words.toString();
  }

  private static String caller(Bytes command) {
    Principal caller = CommandCodec.callerOf(command);
    String title = caller.kind() == Principal.Kind.OPERATOR ? " as operator " : " as user ";
    return caller.isAnonymous() ? "" : title + caller.name();
  }

  private static String settings(Settings settings) {
    KvLimits limits = KvLimits.decode(settings.limits());
    StringBuilder words = new StringBuilder("cluster ").append(settings.clusterId());
    for (Settings.Member member : settings.members()) {
      words.append(", node ").append(member.node()).append(' ').append(member.incarnation());
    }
    return words.append(", max sessions ").append(limits.maxSessions()).toString();
  }

  private static String roster(Roster roster) {
    StringJoiner words = new StringJoiner(", ", "members: ", "");
    for (Roster.Member member : roster.members()) {
      words.add(member.node() + "=" + member.address() + (member.replica() ? " (replica)" : ""));
    }
    StringJoiner removed = new StringJoiner(", ", "; removed: ", "").setEmptyValue("");
    for (Roster.Removal removal : roster.removed()) {
      removed.add(removal.node() + " at index " + removal.index());
    }
    return words.toString() + removed;
  }

  private static String admission(Admission admission) {
    return "node " + admission.node() + " counts from here on as " + admission.incarnation();
  }
}
