package raftkv.cli.common.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.client.KvValue;
import raftkv.export.ExportFormat;

/** Stored data is visible on a terminal, but cannot control it. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class VisibleOutputTest {
  /** Sets the title, clears the screen, and moves to the beginning of the line. */
  private static final String TRICKS = "\u001b]0;title\u0007\u001b[2J\rgone\u009b2J\u202e";

  private static final String SHOWN =
      "\\x1b]0;title\\x07\\x1b[2J\\rgone\\xc2\\x9b2J\\xe2\\x80\\xae";

  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "get k",
        "get k -o raw",
        "get k -o json",
        "list",
        "list -o json",
        "list --keys",
        "export",
        "cas k v --if-value w -o json",
        "del KEY"
      })
  void nothingStoredControlsATerminal(String command) {
    fixture.call("put", "k", TRICKS);
    fixture.call("put", "k" + TRICKS, "v");

    Call call = fixture.atTerminal(command.replace("KEY", "no" + TRICKS).split(" "));

    assertThat((call.out() + call.err()).codePoints())
        .noneMatch(c -> ExportFormat.isHidden(c) && c != '\n' && c != '\t');
    assertThat(call.out() + call.err()).contains("title", "gone");
  }

  @Test
  void jsonOnATerminalHasOnlyTheEscapesOfJson() {
    fixture.call("put", "k", TRICKS);

    assertThat(fixture.atTerminal("get", "k", "-o", "json").out())
        .contains("2J\\u202e\"")
        .doesNotContain("\\x");
  }

  @Test
  void valueKeepsItsLinesAndAListHasOneForEach() {
    fixture.call("put", "k", "two\n\tlines" + TRICKS);

    assertThat(fixture.atTerminal("get", "k").out()).isEqualTo("two\n\tlines" + SHOWN + "\n");
    assertThat(fixture.atTerminal("list").out()).isEqualTo("k\ttwo\\n\\tlines" + SHOWN + "\n");
    assertThat(fixture.atTerminal("list").err()).isEmpty();
    assertThat(fixture.call("get", "k").out()).isEqualTo("two\n\tlines" + TRICKS + "\n");
  }

  @Test
  void bytesAreShownAsWhatTheyAre() {
    fixture.store("k", KvValue.of(new byte[] {'a', (byte) 0x9b, (byte) 0xc3}));

    assertThat(fixture.atTerminal("get", "k", "-o", "raw").out()).isEqualTo("a\\x9b\\xc3");
    assertThat(fixture.atTerminal("list").out()).isEqualTo("k\ta\\x9b\\xc3\n");
  }

  /** Characters arrive in parts, and the text exceeds the buffer. */
  @Test
  void textIsTheSameInAnyParts() {
    String text = "h\u00e9llo \ud83d\ude00\u4e16\n".repeat(3_000);
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    VisibleOutput visible = new VisibleOutput(new PrintStream(out, false, StandardCharsets.UTF_8));

    visible.write(bytes, 0, bytes.length);
    for (byte one : bytes) {
      visible.write(one);
    }

    assertThat(out.toString(StandardCharsets.UTF_8)).isEqualTo(text + text);
  }
}
