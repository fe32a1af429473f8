package raftkv.cli.common.input;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.common.input.TextLines.BareCr;

@Timeout(60)
class TextLinesTest {
  /** Around the first size of a line's array, and the size of the buffer. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 8_191, 8_192, 8_193, 65_534, 65_535, 65_536, 65_537, 200_000})
  void lineEndsAndNulAreFoundAtAnyOffset(int length) throws IOException {
    String text = "x".repeat(length);

    for (String end : new String[] {"\n", "\r\n", "\r"}) {
      TextLines lines = TextLines.ofCommands(stream(text + end + "é\t\016"), "f");
      assertThat(lines.next()).isEqualTo(text.getBytes(UTF_8));
      assertThat(lines.next()).isEqualTo("é\t\016".getBytes(UTF_8));
      assertThat(lines.next()).isNull();
    }
    assertThatThrownBy(TextLines.ofCommands(stream(text + "\0x"), "f")::next)
        .hasMessage("line 1 of f: " + Utf8.NOT_TEXT);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 100, 8_192, 70_000})
  void longestLineHasRoomForItsCarriageReturn(int max) throws IOException {
    String text = "x".repeat(max);
    TextLines lines =
        new TextLines(stream(text + "\r\n" + text + "xx\n"), "f", BareCr.IS_DATA, max);

    assertThat(lines.next()).hasSize(max);
    assertThatThrownBy(lines::next).hasMessageStartingWith("line 2 of f: the line exceeds");
  }

  @Test
  void bufferedLineIsReadyButTheRestOfALineEndIsNot() throws IOException {
    TextLines lines = TextLines.ofCommands(stream("a\rb\r\n"), "f");

    assertThat(lines.next()).containsExactly('a');
    assertThat(lines.isReady()).isTrue();
    assertThat(lines.next()).containsExactly('b');
    assertThat(lines.isReady()).isFalse();
  }

  @Test
  void readsNothingAfterTheEndOfALine() throws IOException {
    InputStream later = stream("b\n");
    TextLines lines = TextLines.ofCommands(new SequenceInputStream(stream("aa\r"), later), "f");

    assertThat(lines.next()).containsExactly('a', 'a');
    assertThat(later.available()).isEqualTo(2);
    assertThat(lines.next()).containsExactly('b');
  }

  private static InputStream stream(String text) {
    return new ByteArrayInputStream(text.getBytes(UTF_8));
  }
}
