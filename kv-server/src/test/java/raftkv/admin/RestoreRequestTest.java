package raftkv.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Accepts every command line that earlier releases accept. */
final class RestoreRequestTest {
  private static final String REST = " --id 1 --members=1,2 --data-dir new";

  @ParameterizedTest
  @ValueSource(strings = {"-dash", "@file", "\"quoted\"", "${env:HOME}", "a=b"})
  @DisabledOnOs(
      value = OS.WINDOWS,
      disabledReason = "Windows forbids some of these characters in file names")
  void takesPathsAndValuesLiterally(String word) throws ToolArguments.Wrong {
    RestoreRequest request = parse(word + " --cluster " + word + REST);

    assertThat(request.source()).isEqualTo(Path.of(word));
    assertThat(request.word()).isEqualTo(word);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--word", "--uncommitted", "--id=2"})
  void aValueMayLookLikeAnOption(String word) throws ToolArguments.Wrong {
    assertThat(parse("file --cluster " + word + REST).word()).isEqualTo(word);
  }

  @Test
  void aFlagMayBeRepeatedAndMayPrecedeThePath() throws ToolArguments.Wrong {
    assertThat(parse("--uncommitted --uncommitted true --no-checksum --cluster w" + REST).flags())
        .isEqualTo(new RestoreRequest.Flags(true, false, false, true, false));
  }

  @Test
  void aFlagThatIsFalseIsOff() throws ToolArguments.Wrong {
    assertThat(parse("file --without-users=false --cluster w" + REST).flags().withoutUsers())
        .isFalse();
  }

  @Test
  void eachRestoreOfASingleMemberGetsAWordOfItsOwn() throws ToolArguments.Wrong {
    List<String> words = List.of("file", "--id=1", "--members=1", "--data-dir=new");

    assertThat(parse(words, 1).word()).isNotEqualTo(parse(words, 2).word());
  }

  @ParameterizedTest
  @CsvSource({
    "--keep-leases, --cluster is required",
    "--cluster, --cluster needs a value",
    "--cluster=, --cluster is required",
    "--cluster w second, unexpected argument 'second'",
    "--cluster w --skip, unknown option --skip",
    "--cluster w --without-users=no, --without-users"
  })
  void refusesWithOneSentence(String words, String sentence) {
    assertThatThrownBy(() -> parse("file" + REST + " " + words))
        .isInstanceOf(ToolArguments.Wrong.class)
        .hasMessageContaining(sentence);
  }

  private static RestoreRequest parse(String line) throws ToolArguments.Wrong {
    return parse(List.of(line.split(" ")), 0);
  }

  private static RestoreRequest parse(List<String> words, long now) throws ToolArguments.Wrong {
    return RestoreRequest.of(RestoreRequest.Options.parse(words, file -> null), now);
  }
}
