package raftkv.server;

import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.MalformedBody;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.raft.Settings;
import raftkv.server.ServerConfig.SessionLimits;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvLimits;
import raftkv.state.model.MalformedInput;

/**
 * The members and limits that a cluster has agreed on. They are in the data, and the node's options
 * must not contradict them, unless the members have changed since (safety rule 13.20).
 */
final class ClusterSettings {
  private ClusterSettings() {}

  /** The limits that a new cluster gets if this node is its first leader. */
  static KvLimits limitsOfNewCluster(SessionLimits options) {
    return with(KvLimits.DEFAULTS, options);
  }

  /**
   * Refuses options that contradict the data.
   *
   * @param machine the state of the newest snapshot; empty if there is none
   * @param entries the log's control entries, which begin with the settings if there is no snapshot
   * @param warnings told if {@code --peers} is merely outdated
   * @throws StartFailure if an option contradicts the data
   * @throws StorageFailure with {@link ExitCode#NEWER_FORMAT} if the log's settings have a newer
   *     format
   */
  static void check(
      KvStateMachine machine,
      List<LogEntry> entries,
      ServerConfig config,
      Consumer<String> warnings) {
    Membership restored = machine.membership();
    LogEntry settings = settingsIn(entries);
    if (restored != null) {
      checkLimits(machine.limits(), config.sessions());
      checkMembers(restored, entries, config, warnings);
    } else if (settings != null) {
      checkLimits(limitsIn(settings), config.sessions());
      checkMembers(Membership.of(Settings.decode(settings.body())), entries, config, warnings);
    } else {
      limitsOfNewCluster(config.sessions());
    }
  }

  private static @Nullable LogEntry settingsIn(List<LogEntry> entries) {
    for (LogEntry entry : entries) {
      if (entry.kind() == EntryKind.SETTINGS) {
        return entry;
      }
    }
    return null;
  }

  private static void checkLimits(KvLimits agreed, SessionLimits options) {
    String contradiction = agreed.contradictionWith(with(agreed, options));
    if (contradiction != null) {
      throw new StartFailure(ExitCode.USAGE, contradiction);
    }
  }

  /** Without --peers, a member of a larger cluster would wait for votes that it never asks for. */
  private static void checkMembers(
      Membership first, List<LogEntry> entries, ServerConfig config, Consumer<String> warnings) {
    Roster roster = lastRoster(first.roster(), entries);
    TreeSet<NodeId> agreed =
        new TreeSet<>(
            roster == null
                ? first.voters()
                : roster.members().stream().map(Roster.Member::node).toList());
    TreeSet<NodeId> configured = new TreeSet<>(config.peers().keySet());
    configured.add(config.self());
    if (configured.equals(agreed)) {
      return;
    }
    String data = config.dataDirectory() + " holds the data of a cluster of " + nodes(agreed);
    if (roster == null && !config.joining().isRequested()) {
      String contradiction =
          config.peers().isEmpty()
              ? "--peers is missing: " + data
              : "--peers contradicts the data: " + data + ", not of " + nodes(configured);
      throw new StartFailure(
          ExitCode.USAGE, contradiction + "; to add a node, start that node with --join");
    }
    if (!config.peers().isEmpty()) {
      warnings.accept(
          "--peers does not list the current members and only supplies addresses: " + data);
    }
  }

  /** The later of the snapshot's roster and the log's last one; null before the first CONFIG. */
  private static @Nullable Roster lastRoster(@Nullable Roster restored, List<LogEntry> entries) {
    Roster last = restored;
    for (LogEntry entry : entries) {
      if (entry.kind() == EntryKind.CONFIG && (last == null || entry.index() > last.index())) {
        last = rosterIn(entry);
      }
    }
    return last;
  }

  private static Roster rosterIn(LogEntry entry) {
    try {
      return Roster.decode(entry.body());
    } catch (MalformedBody malformed) {
      throw malformed.isNewerFormat() ? newer(entry, malformed) : malformed;
    }
  }

  private static String nodes(TreeSet<NodeId> nodes) {
    return (nodes.size() == 1 ? "node " : "nodes ")
        + String.join(", ", nodes.stream().map(NodeId::toString).toList());
  }

  private static KvLimits limitsIn(LogEntry settings) {
    try {
      return KvLimits.decode(Settings.decode(settings.body()).limits());
    } catch (MalformedBody malformed) {
      throw malformed.isNewerFormat() ? newer(settings, malformed) : malformed;
    } catch (MalformedInput malformed) {
      throw malformed.isNewerFormat() ? newer(settings, malformed) : malformed;
    }
  }

  private static StorageFailure newer(LogEntry settings, IllegalArgumentException malformed) {
    return new StorageFailure(
        ExitCode.NEWER_FORMAT,
        "the cluster's settings, entry " + settings.position() + ": " + malformed.getMessage(),
        malformed);
  }

  private static KvLimits with(KvLimits limits, SessionLimits options) {
    try {
      KvLimits result = limits;
      if (options.maxSessions() != null) {
        result = result.withMaxSessions(options.maxSessions());
      }
      if (options.sessionWindow() != null) {
        result = result.withSessionWindow(options.sessionWindow());
      }
      if (options.maxStoredAnswerBytes() != null) {
        result = result.withMaxStoredAnswerBytes(options.maxStoredAnswerBytes());
      }
      return result;
    } catch (MalformedInput outOfRange) {
      throw new StartFailure(ExitCode.USAGE, String.valueOf(outOfRange.getMessage()));
    }
  }
}
