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
import raftkv.cli.auth.AuthCommand;
import raftkv.cli.auth.RoleCommand;
import raftkv.cli.auth.UserCommand;
import raftkv.cli.backup.BackupAlertsCommand;
import raftkv.cli.backup.BackupCommand;
import raftkv.cli.common.Subcommand;
import raftkv.cli.load.ExportCommand;
import raftkv.cli.load.LoadCommand;
import raftkv.cli.member.MemberCommand;
import raftkv.cli.member.MembersCommand;
import raftkv.cli.status.DiagnoseCommand;
import raftkv.cli.status.HashCommand;
import raftkv.cli.status.SnapshotCommand;
import raftkv.cli.status.StatusCommand;
import raftkv.cli.status.TopCommand;
import raftkv.cli.status.UsageCommand;
import raftkv.cli.undo.CompactCommand;
import raftkv.cli.undo.HistoryCommand;
import raftkv.cli.undo.RevertCommand;

/** All commands, in the groups and the order of {@code kv-cli --help}. */
final class Commands {
  private static final int NAME_WIDTH = 13;

  /** Names classes, because linking a lambda for each command would slow down every call. */
  private static final List<Group> GROUPS =
      List.of(
          new Group("Keys")
              .with("put", PutCommand.class)
              .with("get", GetCommand.class)
              .with("del", DelCommand.class)
              .with("list", ListCommand.class)
              .with("count", CountCommand.class)
              .with("cas", CasCommand.class)
              .with("txn", TxnCommand.class)
              .with("watch", WatchCommand.class)
              .with("outcome", OutcomeCommand.class)
              .with("ui", UiCommand.class),
          new Group("Leases and locks")
              .with("lease", LeaseCommand.class)
              .with("lock", LockCommand.class)
              .with("elect", ElectCommand.class),
          new Group("History")
              .with("history", HistoryCommand.class)
              .with("revert", RevertCommand.class)
              .with("compact", CompactCommand.class),
          new Group("Files and backups")
              .with("load", LoadCommand.class)
              .with("export", ExportCommand.class)
              .with("backup", BackupCommand.class)
              .with("backup-alerts", BackupAlertsCommand.class),
          new Group("Monitoring")
              .with("status", StatusCommand.class)
              .with("top", TopCommand.class)
              .with("usage", UsageCommand.class)
              .with("hash", HashCommand.class)
              .with("diagnose", DiagnoseCommand.class),
          new Group("Administration")
              .with("member", MemberCommand.class)
              .with("members", MembersCommand.class)
              .with("transfer", TransferCommand.class)
              .with("limits", LimitsCommand.class)
              .with("upgrade", UpgradeCommand.class)
              .with("forget-client-ids", ForgetClientIdsCommand.class)
              .with("snapshot", SnapshotCommand.class),
          new Group("Users")
              .with("user", UserCommand.class)
              .with("role", RoleCommand.class)
              .with("auth", AuthCommand.class),
          new Group("Shell and help")
              .with("shell", ShellCommand.class)
              .with("completion", CompletionCommand.class)
              .with("help", HelpCommand.class));

  private static final Map<String, Class<? extends Subcommand>> ALL = new LinkedHashMap<>();

  static {
    GROUPS.forEach(group -> ALL.putAll(group.commands));
  }

  private Commands() {}

  private static final class Group {
    final String title;
    final Map<String, Class<? extends Subcommand>> commands = new LinkedHashMap<>();

    Group(String title) {
      this.title = title;
    }

    Group with(String name, Class<? extends Subcommand> command) {
      commands.put(name, command);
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
    return Objects.requireNonNull(ALL.get(name));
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
