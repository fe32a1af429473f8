package raftkv.cli.undo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.client.KvValue;

class DiffTest {
  private static List<String> diff(String before, String after) {
    return Diff.of(KvValue.of(before.replace(' ', '\n')), KvValue.of(after.replace(' ', '\n')));
  }

  @Test
  void changedLinesComeWithThreeLinesOfContext() {
    assertThat(diff("1 2 3 4 5 a 6 b 7 8 9 10", "1 2 3 4 5 A 6 7 8 9 10"))
        .containsExactly("@@", " 3", " 4", " 5", "-a", "+A", " 6", "-b", " 7", " 8", " 9", "@@");
    assertThat(diff("a", "a ")).containsExactly(" a", "+");
    assertThat(diff("a", "a")).isEmpty();
    assertThat(Diff.of(null, KvValue.of("a"))).containsExactly("+a");
  }

  @Test
  void binaryAndLargeValuesAreOnlyDescribed() {
    assertThat(Diff.of(KvValue.of(new byte[] {(byte) 0xff}), null))
        .containsExactly("-(1 bytes, not shown)");
    assertThat(diff("ab", "x".repeat(Diff.MAX_BYTES + 1)))
        .containsExactly("-(2 bytes, not shown)", "+(262145 bytes, not shown)");
  }

  @Test
  void theMostLinesNeedNoQuadraticMemory() {
    int lines = Diff.MAX_BYTES / 2;

    assertThat(diff("a ".repeat(lines), "b ".repeat(lines))).hasSize(2 * lines + 1);
  }
}
