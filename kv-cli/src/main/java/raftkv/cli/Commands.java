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
import java.util.function.Supplier;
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

  private static final List<Group> GROUPS =
      List.of(
          new Group("Keys")
              .with("put", PutCommand::new)
              .with("get", GetCommand::new)
              .with("del", DelCommand::new)
              .with("list", ListCommand::new)
              .with("count", CountCommand::new)
              .with("cas", CasCommand::new)
              .with("txn", TxnCommand::new)
              .with("watch", WatchCommand::new)
              .with("outcome", OutcomeCommand::new)
              .with("ui", UiCommand::new),
          new Group("Leases and locks")
              .with("lease", LeaseCommand::new)
              .with("lock", LockCommand::new)
              .with("elect", ElectCommand::new),
          new Group("History")
              .with("history", HistoryCommand::new)
              .with("revert", RevertCommand::new)
              .with("compact", CompactCommand::new),
          new Group("Files and backups")
              .with("load", LoadCommand::new)
              .with("export", ExportCommand::new)
              .with("backup", BackupCommand::new)
              .with("backup-alerts", BackupAlertsCommand::new),
          new Group("Monitoring")
              .with("status", StatusCommand::new)
              .with("top", TopCommand::new)
              .with("usage", UsageCommand::new)
              .with("hash", HashCommand::new)
              .with("diagnose", DiagnoseCommand::new),
          new Group("Administration")
              .with("member", MemberCommand::new)
              .with("members", MembersCommand::new)
              .with("transfer", TransferCommand::new)
              .with("limits", LimitsCommand::new)
              .with("upgrade", UpgradeCommand::new)
              .with("forget-client-ids", ForgetClientIdsCommand::new)
              .with("snapshot", SnapshotCommand::new),
          new Group("Users")
              .with("user", UserCommand::new)
              .with("role", RoleCommand::new)
              .with("auth", AuthCommand::new),
          new Group("Shell and help")
              .with("shell", ShellCommand::new)
              .with("completion", CompletionCommand::new)
              .with("help", HelpCommand::new));

  private static final Map<String, Supplier<Subcommand>> ALL = new LinkedHashMap<>();

  static {
    GROUPS.forEach(group -> ALL.putAll(group.commands));
  }

  private Commands() {}

  private static final class Group {
    final String title;
    final Map<String, Supplier<Subcommand>> commands = new LinkedHashMap<>();

    Group(String title) {
      this.title = title;
    }

    Group with(String name, Supplier<Subcommand> command) {
      commands.put(name, command);
      return this;
    }
  }

  /** Returns the names, including those that the help does not show. */
  static Set<String> names() {
    return ALL.keySet();
  }

  static Subcommand create(String name) {
    return Objects.requireNonNull(ALL.get(name)).get();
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
        Command command = create(name).getClass().getAnnotation(Command.class);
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
