package raftkv.cli;

import static java.util.Map.entry;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The help of one command: its own options, without those that all share, and examples. */
final class CommandHelp {
  /** The arguments of each example. A command that has none, or shows its own, is not here. */
  static final Map<String, List<String>> EXAMPLES =
      Map.ofEntries(
          entry("put", List.of("app/motd 'hello world'", "app/logo - < logo.png")),
          entry("get", List.of("app/motd", "app/logo -o raw > logo.png")),
          entry("del", List.of("app/motd", "--prefix app/")),
          entry("list", List.of("app/", "--keys --limit 10")),
          entry("count", List.of("app/")),
          entry("cas", List.of("app/color green --if-value blue")),
          entry("watch", List.of("app/", "app/ --on-change ./reload.sh")),
          entry("outcome", List.of("--client-id shop --seq 7")),
          entry("lease", List.of("grant 60s", "keep-alive 7587")),
          entry("lock", List.of("deploy -- ./deploy.sh", "--wait 0 cleanup -- ./cleanup.sh")),
          entry("elect", List.of("scheduler -- ./scheduler.sh")),
          entry("history", List.of("--prefix app/ --since 10m --diff")),
          entry("revert", List.of("--prefix app/ --to 10m --dry-run")),
          entry("compact", List.of("1234")),
          entry(
              "load",
              List.of("--dry-run app.txt", "--format properties --add-prefix app/ app.properties")),
          entry("sync", List.of("app/ --from app.yaml --dry-run --diff", "app/ --from .env --yes")),
          entry("export", List.of("app/ > app.txt", "app/ --format env > .env")),
          entry("backup", List.of("kv.snap")),
          entry("status", List.of("--wait cluster")),
          entry("top", List.of("--once")),
          entry("clients", List.of("--watching app/color", "--lease 7587")),
          entry("usage", List.of("app/ --depth 2")),
          entry("member", List.of("add 4=kv4:9001")),
          entry("transfer", List.of("2")),
          entry("limits", List.of("--history-age 2h")),
          entry("user", List.of("add web", "grant-role web app")),
          entry("role", List.of("grant app readwrite app/ --prefix")),
          entry("auth", List.of("status")));

  private CommandHelp() {}

  /** Changes the help of a command that was added to the root command. */
  static void install(CommandSpec command) {
    UsageMessageSpec usage = command.usageMessage();
    usage.abbreviateSynopsis(true);
    usage.sectionMap().put(SECTION_KEY_OPTION_LIST, CommandHelp::ownOptions);
    List<String> examples = EXAMPLES.getOrDefault(command.name(), List.of());
    if (!examples.isEmpty()) {
      List<String> footer = new ArrayList<>(List.of(usage.footer()));
      footer.add("");
      footer.add(examples.size() == 1 ? "Example:" : "Examples:");
      examples.forEach(arguments -> footer.add("  kv-cli " + command.name() + " " + arguments));
      usage.footer(footer.toArray(String[]::new));
    }
  }

  private static String ownOptions(Help help) {
    Stream<OptionSpec> all = help.commandSpec().options().stream();
    List<OptionSpec> own = all.filter(option -> !option.inherited() && !option.hidden()).toList();
    return help.optionListExcludingGroups(own)
        + String.format(
            "%nFor the common options, such as --endpoints and -o json, see 'kv-cli --help'.%n");
  }
}
