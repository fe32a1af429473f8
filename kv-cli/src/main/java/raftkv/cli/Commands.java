package raftkv.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_FOOTER;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_SYNOPSIS;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_SYNOPSIS_HEADING;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import raftkv.cli.common.Subcommand;

/** All commands, in the groups and the order of {@code kv-cli --help}. */
final class Commands {
  private static final int NAME_WIDTH = 13;

  /** Has the names of classes, so that a call loads only the class of its own command. */
  private static final List<Group> GROUPS =
      List.of(
          new Group("Keys")
              .with("put", "PutCommand")
              .with("get", "GetCommand")
              .with("del", "DelCommand")
              .with("list", "ListCommand")
              .with("count", "CountCommand")
              .with("cas", "CasCommand")
              .with("txn", "TxnCommand")
              .with("watch", "WatchCommand")
              .with("outcome", "OutcomeCommand")
              .with("ui", "UiCommand"),
          new Group("Leases and locks")
              .with("lease", "LeaseCommand")
              .with("lock", "LockCommand")
              .with("elect", "ElectCommand"),
          new Group("History")
              .with("history", "undo.HistoryCommand")
              .with("revert", "undo.RevertCommand")
              .with("compact", "undo.CompactCommand"),
          new Group("Files and backups")
              .with("sync", "sync.SyncCommand")
              .with("load", "load.LoadCommand")
              .with("export", "load.ExportCommand")
              .with("backup", "backup.BackupCommand")
              .with("backup-alerts", "backup.BackupAlertsCommand"),
          new Group("Monitoring")
              .with("status", "status.StatusCommand")
              .with("top", "status.TopCommand")
              .with("clients", "status.ClientsCommand")
              .with("usage", "status.UsageCommand")
              .with("hash", "status.HashCommand")
              .with("diagnose", "status.DiagnoseCommand"),
          new Group("Administration")
              .with("member", "member.MemberCommand")
              .with("members", "member.MembersCommand")
              .with("transfer", "TransferCommand")
              .with("limits", "LimitsCommand")
              .with("upgrade", "UpgradeCommand")
              .with("forget-client-ids", "ForgetClientIdsCommand")
              .with("snapshot", "status.SnapshotCommand"),
          new Group("Users")
              .with("user", "auth.UserCommand")
              .with("role", "auth.RoleCommand")
              .with("auth", "auth.AuthCommand"),
          new Group("Shell and help")
              .with("shell", "ShellCommand")
              .with("completion", "CompletionCommand")
              .with("help", "HelpCommand"));

  private static final Map<String, String> ALL = new LinkedHashMap<>();

  static {
    GROUPS.forEach(group -> ALL.putAll(group.commands));
  }

  private Commands() {}

  private static final class Group {
    final String title;
    final Map<String, String> commands = new LinkedHashMap<>();

    Group(String title) {
      this.title = title;
    }

    Group with(String name, String className) {
      commands.put(name, className);
      return this;
    }
  }

  /** Returns the names, including those that the help does not show. */
  static Set<String> names() {
    return ALL.keySet();
  }

  static Subcommand create(String name) {
    try {
      return classOf(name).getDeclaredConstructor().newInstance();
    } catch (ReflectiveOperationException broken) {
      throw new IllegalStateException("cannot create the command " + name, broken);
    }
  }

  private static Class<? extends Subcommand> classOf(String name) {
    String className = "raftkv.cli.".concat(Objects.requireNonNull(ALL.get(name)));
    try {
      return Class.forName(className, false, Commands.class.getClassLoader())
          .asSubclass(Subcommand.class);
    } catch (ClassNotFoundException broken) {
      throw new IllegalStateException("cannot find the command " + name, broken);
    }
  }

  /** Makes the help of the root command start with the groups. */
  static void listInHelp(CommandSpec root) {
    root.usageMessage()
        .sectionKeys(
            List.of(
                SECTION_KEY_SYNOPSIS_HEADING,
                SECTION_KEY_SYNOPSIS,
                SECTION_KEY_COMMAND_LIST,
                SECTION_KEY_OPTION_LIST_HEADING,
                SECTION_KEY_OPTION_LIST,
                SECTION_KEY_FOOTER))
        .sectionMap()
        .put(SECTION_KEY_COMMAND_LIST, help -> list());
  }

  private static String list() {
    StringBuilder text = new StringBuilder();
    for (Group group : GROUPS) {
      text.append(String.format("%n%s:%n", group.title));
      for (String name : group.commands.keySet()) {
        Command command = classOf(name).getAnnotation(Command.class);
        if (!command.hidden()) {
          text.append(row(name, command.description()[0]));
        }
      }
    }
    return text.toString();
  }

  /** A name that is too long for its column gets a line of its own, as a long option does. */
  private static String row(String name, String description) {
    return name.length() > NAME_WIDTH
        ? String.format("  %s%n", name) + row("", description)
        : String.format("  %s%s  %s%n", name, " ".repeat(NAME_WIDTH - name.length()), description);
  }
}
