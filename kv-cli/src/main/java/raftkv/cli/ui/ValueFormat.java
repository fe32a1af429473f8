package raftkv.cli.ui;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.undo.Lookalikes;
import raftkv.client.Keys;
import raftkv.export.ExportFormat;
import raftkv.html.Units;

/**
 * How a value is written in a text area. Browsers submit every line break as CRLF and cannot hold
 * NUL or invalid UTF-8, so each format accepts only the values that it restores exactly.
 */
enum ValueFormat {
  TEXT("Line breaks are saved as LF."),
  CRLF("Line breaks are saved as CRLF, as in the stored value."),
  JSON("Indented for editing. It is saved on one line, with the spacing that it had."),
  ESCAPED("Write \\xHH for any byte, \\r for CR and \\\\ for a backslash."),
  HEX("Two hex digits per byte. White space is ignored.");

  private static final int HEX_BYTES_PER_LINE = 32;

  final String help;

  ValueFormat(String help) {
    this.help = help;
  }

  static ValueFormat named(String name) {
    return Stream.of(values())
        .filter(format -> format.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new UsageError("The format of the value is unknown."));
  }

  /** The most readable format that keeps these bytes. */
  static ValueFormat of(byte[] value) {
    String text = Keys.of(value);
    if (isPlain(text)) {
      return TEXT;
    }
    String withoutBreaks = text.replace("\r\n", " ");
    if (isPlain(withoutBreaks) && withoutBreaks.indexOf('\n') < 0) {
      return CRLF;
    }
    long odd = text.codePoints().filter(c -> c != '\r' && needsEscape(c)).count();
    return odd > value.length / 4 ? HEX : ESCAPED;
  }

  private static boolean isPlain(String text) {
    return text.codePoints().noneMatch(ValueFormat::needsEscape);
  }

  private static boolean needsEscape(int c) {
    return c != '\n'
        && c != '\t'
        && (ExportFormat.isHidden(c) || Character.getType(c) == Character.SURROGATE);
  }

  String label() {
    return this == JSON ? name() : Units.capitalized(name().toLowerCase(Locale.ROOT));
  }

  boolean isText() {
    return this == TEXT || this == CRLF;
  }

  /**
   * Writes a value. For {@link #isText} formats, {@link #of} must have chosen this one. For JSON,
   * see {@link JsonSpacing#needsIndenting}.
   */
  String write(byte[] value) {
    return switch (this) {
      case TEXT -> Keys.of(value);
      case JSON -> Objects.requireNonNull(JsonText.indent(Keys.of(value)));
      case CRLF -> Keys.of(value).replace("\r\n", "\n");
      case ESCAPED -> Lookalikes.escape(Keys.of(value), c -> c == '\\' || needsEscape(c));
      case HEX -> {
        StringBuilder hex = new StringBuilder(value.length * 21 / 10);
        for (int at = 0; at < value.length; at += HEX_BYTES_PER_LINE) {
          int end = Math.min(value.length, at + HEX_BYTES_PER_LINE);
          HexFormat.of().formatHex(hex, value, at, end).append('\n');
        }
        yield hex.toString();
      }
    };
  }

  /**
   * Returns the value of a submitted text area. JSON is still indented.
   *
   * @throws UsageError if an escape or a hex digit is invalid
   */
  byte[] parse(byte[] submitted) {
    // Latin-1 maps each byte to one character and back.
    String lines = new String(submitted, ISO_8859_1).replace("\r\n", "\n");
    try {
      return switch (this) {
        case TEXT, JSON -> lines.getBytes(ISO_8859_1);
        case CRLF -> lines.replace("\n", "\r\n").getBytes(ISO_8859_1);
        case ESCAPED -> Escapes.undone(lines.getBytes(ISO_8859_1), 0, lines.length());
        case HEX -> HexFormat.of().parseHex(lines.replaceAll("\\s+", ""));
      };
    } catch (UsageError | IllegalArgumentException invalid) {
      throw new UsageError((this == HEX ? "Invalid hex. " : "Invalid escape. ") + help);
    }
  }
}
