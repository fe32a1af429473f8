package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import raftkv.command.CommandTree;
import raftkv.errors.ExitCode;

/** How {@code restore} reads its command line. */
final class RestoreRequestTest {
  private static final String REST = " --id 1 --members=1,2 --data-dir new";

  @ParameterizedTest
  @ValueSource(strings = {"-dash", "@file", "\"quoted\"", "${env:HOME}", "a=b"})
  @DisabledOnOs(
      value = OS.WINDOWS,
      disabledReason = "Windows forbids some of these characters in file names")
  void takesPathsAndValuesLiterally(String word) {
    RestoreRequest request = parse(word + " --cluster " + word + REST);

    assertThat(request.source()).isEqualTo(Path.of(word));
    assertThat(request.word()).isEqualTo(word);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--word", "--uncommitted", "--id=2"})
  void aValueMayLookLikeAnOption(String word) {
    assertThat(parse("file --cluster " + word + REST).word()).isEqualTo(word);
  }

  @Test
  void aFlagMayBeRepeatedAndMayPrecedeThePath() {
    assertThat(parse("--uncommitted --uncommitted true --no-checksum --cluster w" + REST).flags())
        .isEqualTo(new RestoreRequest.Flags(true, false, false, true, false));
  }

  @Test
  void aFlagThatIsFalseIsOff() {
    assertThat(parse("file --without-users=false --cluster w" + REST).flags().withoutUsers())
        .isFalse();
  }

  @Test
  void eachRestoreOfASingleMemberGetsAWordOfItsOwn() {
    List<String> words = List.of("file", "--id=1", "--members=1", "--data-dir=new");

    assertThat(parse(words, 1).word()).isNotEqualTo(parse(words, 2).word());
  }

  @ParameterizedTest
  @CsvSource({
    "--keep-leases, --cluster is required",
    "--cluster, --cluster needs a value",
    "--cluster=, --cluster is required",
    "--cluster w second, unexpected argument 'second'",
    "--cluster w --skip, unknown option '--skip'; did you mean --skip-damaged?",
    "--cluster w --without-users=no, --without-users"
  })
  void refusesWithOneSentence(String words, String sentence) {
    Object[] arguments = Stream.of(("restore file" + REST + " " + words).split(" ")).toArray();

    assertThat(ToolRun.of(arguments).expect(ExitCode.USAGE).err()).contains(sentence);
  }

  private static RestoreRequest parse(String line) {
    return parse(List.of(line.split(" ")), 0);
  }

  private static RestoreRequest parse(List<String> words, long now) {
    RestoreRequest.Options options = new RestoreRequest.Options();
    CommandLine program = CommandTree.of(CommandSpec.create(), List.of(options));
    program.parseArgs(Stream.concat(Stream.of("restore"), words.stream()).toArray(String[]::new));
    options.validate(Objects.requireNonNull(program.getSubcommands().get("restore")), file -> null);
    return RestoreRequest.of(options, now);
  }
}
