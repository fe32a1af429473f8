package raftkv.cli.load;

import static raftkv.export.ExportFormat.BYTES;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.Utf8;
import raftkv.cli.common.output.Escapes;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.export.ExportFormat;

/**
 * One line of a file to load: a key, one space or tab, and the value, which is the rest of the
 * line. {@link Escapes} are decoded in both. The key as written has to be UTF-8, so other bytes
 * need escapes. The value is text, unless it is not UTF-8 or is marked as bytes.
 *
 * @param bytes the size of key and value after decoding
 */
public record LoadEntry(String key, KvValue value, int bytes) {
  /** The syntax of a file. */
  public enum Style {
    /** A backslash starts an escape. */
    ESCAPED(""),
    /** A backslash is an ordinary character. */
    RAW("--raw "),
    /** The syntax of {@link Properties}, in UTF-8. */
    PROPERTIES("--format properties ");

    /** The option that selects it, with a space at the end. */
    final String option;

    Style(String option) {
      this.option = option;
    }
  }

  /** The maximum sizes of key and value after decoding. */
  public record Limits(int maxKeyBytes, int maxValueBytes) {
    /** Limits only the length of a line: the servers refuse what is too large. */
    public static final Limits NONE = new Limits(Integer.MAX_VALUE, Integer.MAX_VALUE);

    /** The largest key and value that a cluster can allow. */
    public static final Limits LARGEST = new Limits(64 << 10, 7 << 18);

    /**
     * The maximum length of a line. An escaped byte takes four characters, or six in a properties
     * file.
     */
    long maxLineBytes(Style style) {
      if (equals(NONE)) {
        return Input.MAX_BYTES;
      }
      long perByte = style == Style.PROPERTIES ? 6 : 4;
      return perByte * maxKeyBytes + perByte * maxValueBytes + 1 + BYTES.length();
    }
  }

  /**
   * Parses a line without its line end.
   *
   * @return null if the line is empty
   * @throws UsageError if the line is malformed; the sentence continues "line 3: "
   */
  public static @Nullable LoadEntry parse(byte[] line, int length, Style style, Limits limits) {
    if (length == 0) {
      return null;
    }
    if (style == Style.PROPERTIES) {
      return parseProperty(line, length, limits);
    }
    int blank = 0;
    while (blank < length && line[blank] != ' ' && line[blank] != '\t') {
      blank++;
    }
    if (blank == length) {
      throw new UsageError("no space or tab between key and value");
    }
    int begin = blank + 1;
    boolean marked = style == Style.ESCAPED && isMarked(line, begin, length);
    byte[] key = part(line, 0, blank, style);
    byte[] value = part(line, marked ? begin + BYTES.length() : begin, length, style);
    checkSizes(key, value, limits);
    if (Utf8.text(line, 0, blank) == null) {
      throw new UsageError(Utf8.NOT_TEXT);
    }
    return new LoadEntry(
        Keys.of(key), marked ? KvValue.of(value) : Utf8.value(value), key.length + value.length);
  }

  /** Parses a logical line: comments are removed, and continuation lines are joined. */
  private static @Nullable LoadEntry parseProperty(byte[] line, int length, Limits limits) {
    String text = Utf8.text(line, 0, length);
    if (text == null) {
      throw new UsageError(Utf8.NOT_TEXT);
    }
    Properties parsed = new Properties();
    try {
      parsed.load(new StringReader(text));
    } catch (IllegalArgumentException | IOException malformed) {
      throw new UsageError("\\u requires four hex digits; write a backslash as \\\\");
    }
    String name = parsed.stringPropertyNames().stream().findFirst().orElse(null);
    if (name == null) {
      return null;
    }
    String value = Objects.requireNonNull(parsed.getProperty(name));
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(name + "=" + value)) {
      throw new UsageError("a \\u escape is half of a surrogate pair");
    }
    byte[] keyBytes = name.getBytes(StandardCharsets.UTF_8);
    byte[] valueBytes = value.getBytes(StandardCharsets.UTF_8);
    checkSizes(keyBytes, valueBytes, limits);
    return new LoadEntry(name, KvValue.of(value), keyBytes.length + valueBytes.length);
  }

  /**
   * Returns the entry with a prefix before its key.
   *
   * @throws UsageError if the key becomes too long
   */
  LoadEntry under(String prefix, Limits limits) {
    byte[] whole = Keys.toBytes(prefix + key);
    checkSize("key with its prefix", whole.length, limits.maxKeyBytes());
    return new LoadEntry(Keys.of(whole), value, bytes + Keys.toBytes(prefix).length);
  }

  /** Throws a {@link UsageError} if the key is empty, or it or the value is too large. */
  public static void checkSizes(byte[] key, byte[] value, Limits limits) {
    if (key.length == 0) {
      throw new UsageError("the key is empty");
    }
    checkSize("key", key.length, limits.maxKeyBytes());
    checkSize("value", value.length, limits.maxValueBytes());
  }

  private static boolean isMarked(byte[] line, int from, int length) {
    int end = Math.min(length, from + BYTES.length());
    return new String(line, from, end - from, StandardCharsets.ISO_8859_1).equals(BYTES);
  }

  private static byte[] part(byte[] line, int from, int toExclusive, Style style) {
    return style == Style.RAW
        ? Arrays.copyOfRange(line, from, toExclusive)
        : Escapes.undone(line, from, toExclusive);
  }

  private static void checkSize(String what, int size, int limit) {
    if (size > limit) {
      throw new UsageError("the " + what + " has " + size + " bytes, but the limit is " + limit);
    }
  }

  /**
   * Returns the line from which {@link #parse} reads the entry. If the line looks like another
   * format, the value starts with an escape, so that load accepts it even if the export's marks
   * were filtered out. The key does only if that is not enough, because a filter would miss it.
   */
  static String line(KvEntry entry) {
    String key = Escapes.ofKey(entry.key());
    boolean isText = entry.value() instanceof KvValue.Text;
    String value = ExportFormat.value(entry.value().toBytes(), isText);
    String line = key + '\t' + value;
    // What follows the mark of bytes looks like no other format, and would be slow to search.
    if (OtherFormat.doubtAbout(isText ? line : key + '\t' + BYTES, Style.ESCAPED, false) == null) {
      return line;
    }
    String rest = '\t' + withEscapedBeginning(value);
    boolean isEnough = OtherFormat.doubtAbout(key + rest, Style.ESCAPED, false) == null;
    return (isEnough ? key : withEscapedBeginning(key)) + rest;
  }

  private static String withEscapedBeginning(String part) {
    if (part.isEmpty() || part.startsWith("\\")) {
      return part.startsWith("\\\\") ? "\\x5c" + part.substring(2) : part;
    }
    int first = part.codePointAt(0);
    StringBuilder escaped = new StringBuilder(part.length() + 16);
    ExportFormat.appendBytes(escaped, Character.toString(first).getBytes(StandardCharsets.UTF_8));
    return escaped.append(part, Character.charCount(first), part.length()).toString();
  }
}
