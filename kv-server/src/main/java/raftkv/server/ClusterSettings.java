package raftkv.server;

import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ExitCode;
import raftkv.ports.StorageFailure;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.MalformedBody;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Settings;
import raftkv.server.ServerConfig.SessionLimits;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvLimits;
import raftkv.state.model.MalformedInput;

/**
 * The members and limits that a cluster has agreed on when it formed. They are in the data, and the
 * node's options must not contradict them.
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
   * @throws StartFailure if an option contradicts the data
   * @throws StorageFailure with {@link ExitCode#NEWER_FORMAT} if the log's settings have a newer
   *     format
   */
  static void check(KvStateMachine machine, List<LogEntry> entries, ServerConfig config) {
    Membership restored = machine.membership();
    LogEntry settings = settingsIn(entries);
    if (restored != null) {
      checkLimits(machine.limits(), config.sessions());
      checkMembers(restored, config);
    } else if (settings != null) {
      checkLimits(limitsIn(settings), config.sessions());
      checkMembers(Membership.of(Settings.decode(settings.body())), config);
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
  private static void checkMembers(Membership membership, ServerConfig config) {
    TreeSet<NodeId> agreed = new TreeSet<>();
    membership.members().forEach(member -> agreed.add(member.node()));
    TreeSet<NodeId> configured = new TreeSet<>(config.peers().keySet());
    configured.add(config.self());
    if (configured.equals(agreed)) {
      return;
    }
    String data = config.dataDirectory() + " holds the data of a cluster of " + nodes(agreed);
    throw new StartFailure(
        ExitCode.USAGE,
        config.peers().isEmpty()
            ? "--peers is missing: " + data
            : "--peers contradicts the data: " + data + ", not of " + nodes(configured));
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
