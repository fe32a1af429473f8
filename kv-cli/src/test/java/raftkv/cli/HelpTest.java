package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collection;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine.Command;

/** Picocli wraps each string of a help text on its own, and lists only a command's first one. */
class HelpTest {
  static Collection<String> commands() {
    return Cli.commandNames();
  }

  @ParameterizedTest
  @MethodSource("commands")
  void textIsWholeSentencesOrFitsOnALine(String name) {
    Command command = Cli.command(name).getClass().getAnnotation(Command.class);

    assertThat(command.description()).allMatch(text -> text.endsWith("."));
    assertThat(command.footer()).allMatch(text -> text.matches("| .{1,78}|[^ ].*[.:]"));
    assertThat(command.customSynopsis()).allMatch(text -> ("Usage: " + text.strip()).length() < 80);
  }
}
