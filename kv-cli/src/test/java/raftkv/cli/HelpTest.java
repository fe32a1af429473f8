package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Command;
import raftkv.cli.CallFixture.Call;

/** The help texts. */
class HelpTest {
  static Collection<String> commands() {
    return Commands.names();
  }

  /** Picocli wraps each string of a help text on its own. */
  @ParameterizedTest
  @MethodSource("commands")
  void textIsWholeSentencesOrFitsOnALine(String name) {
    Command command = Commands.create(name).getClass().getAnnotation(Command.class);

    assertThat(command.description()).allMatch(text -> text.endsWith("."));
    assertThat(command.footer()).allMatch(text -> text.matches("| .{1,78}|[^ ].*[.:]"));
    assertThat(command.customSynopsis()).allMatch(text -> ("Usage: " + text.strip()).length() < 80);
  }

  @Test
  void helpOfACommandHasItsOwnOptionsAndAnExample() {
    try (CallFixture fixture = new CallFixture()) {
      String help = fixture.call("help", "lock").out();

      assertThat(help.lines().map(String::strip).filter(line -> line.matches("--\\w+=.*")))
          .map(line -> line.split("=", 2)[0])
          .containsExactly("--ttl", "--value", "--wait");
      assertThat(help).contains("see 'kv-cli --help'", "\n  kv-cli lock deploy -- ./deploy.sh\n");
      assertThat(fixture.call("lock", "--help").out()).isEqualTo(help);
      assertThat(fixture.call("help", "lease", "grant").out()).contains("kv-cli lease grant 60s");
    }
  }

  /** The property makes picocli assume a terminal, which a test's JVM does not have. */
  @ParameterizedTest
  @ValueSource(strings = {"--help", "help lock", "lock --help"})
  void helpHasNoColorCodes(String command) {
    System.setProperty("picocli.ansi", "true");
    try (CallFixture fixture = new CallFixture()) {
      String help = fixture.call(command.split(" ")).out();

      assertThat(help).contains("Usage: kv-cli").doesNotContain("\033");
      assertThat(fixture.atTerminal(command.split(" ")).out()).isEqualTo(help);
    } finally {
      System.clearProperty("picocli.ansi");
    }
  }

  /** With -hv, a command is only parsed. Unlike -h alone, it does not excuse unknown arguments. */
  @Test
  void everyExampleIsAValidCommand() {
    try (CallFixture fixture = new CallFixture()) {
      CommandHelp.EXAMPLES.forEach((name, examples) -> {
        for (String example : examples) {
          String line = name + " -hv " + example.replaceFirst(" [<>] .*", "");
          Call call = fixture.call(new ShellLine(Word.all(line)).arguments());

          assertThat(call.err()).as(line).isEmpty();
          assertThat(call.out()).contains("\n  kv-cli " + name + " " + example + "\n");
        }
      });
    }
  }

  @Test
  void helpStartsWithTheCommandsInGroupsAndShowsNoDuplicate() {
    try (CallFixture fixture = new CallFixture()) {
      String help = fixture.call("--help").out();
      List<String> lines = help.substring(0, help.indexOf("\nOptions")).lines().toList();

      assertThat(lines.subList(0, 3))
          .containsExactly("Usage: kv-cli [options] COMMAND [ARGUMENT...]", "", "Keys:");
      assertThat(lines).contains("Monitoring:").allMatch(line -> line.length() < 80);
      assertThat(lines)
          .filteredOn(line -> line.startsWith("  ") && line.endsWith("."))
          .allMatch(line -> line.matches(".{15}  \\S.*"), "has its description in the column");
      assertThat(
              lines.stream()
                  .filter(line -> line.matches("  \\S.*"))
                  .map(line -> line.split(" +", 3)[1]))
          .containsExactlyElementsOf(
              commands().stream().filter(name -> !name.equals("members")).toList());
      assertThat(fixture.call("put", "--help").out())
          .contains("--from")
          .doesNotContain("--from-file");
    }
  }
}
