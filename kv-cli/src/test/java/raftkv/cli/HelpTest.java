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
  void textIsWholeSentencesOrFitsOnALine(String name) throws ClassNotFoundException {
    String type = Character.toUpperCase(name.charAt(0)) + name.substring(1) + "Command";
    Command command = Class.forName("raftkv.cli." + type).getAnnotation(Command.class);

    assertThat(command.description()).allMatch(text -> text.endsWith("."));
    assertThat(command.footer()).allMatch(text -> text.matches("| .{1,78}|[^ ].*[.:]"));
    assertThat(command.customSynopsis()).allMatch(text -> ("Usage: " + text.strip()).length() < 80);
  }
}
