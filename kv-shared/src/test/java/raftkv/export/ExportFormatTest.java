package raftkv.export;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExportFormatTest {
  /** The bytes on both sides of each border of plain text. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          611f62,         a\\x1fb,           a\\x1fb
          612062,         a\\sb,             a b
          206120,         \\sa\\s,           \\sa\\s
          6120,           a\\s,              a\\s
          61217e,         a!~,               a!~
          617f62,         a\\x7fb,           a\\x7fb
          615c62,         a\\\\b,            a\\\\b
          618062,         a\\x80b,           a\\x80b
          0ac3a90961c285, \\né\\ta\\xc2\\x85, \\né\\ta\\xc2\\x85
          """)
  void escapes(String hex, String key, String value) {
    byte[] bytes = HexFormat.of().parseHex(hex);

    assertThat(ExportFormat.key(bytes)).isEqualTo(key);
    assertThat(ExportFormat.value(bytes, true)).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          '',         ''
          000a1f,     \\x00\\x0a\\x1f
          7f80ff,     \\x7f\\x80\\xff
          5b5c205d7e, [\\\\ ]~
          """)
  void escapesBytes(String hex, String written) {
    assertThat(ExportFormat.ofBytes(HexFormat.of().parseHex(hex))).isEqualTo(written);
  }
}
