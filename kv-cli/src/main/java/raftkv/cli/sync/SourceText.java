package raftkv.cli.sync;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.yaml.snakeyaml.reader.UnicodeReader;
import raftkv.cli.common.input.Utf8;
import raftkv.cli.load.ConfigFormat;
import raftkv.export.ExportFormat;

/** The text of a file that is within the size limit. It is held as UTF-8, which is compact. */
final class SourceText {
  private static final int BEGINNING_BYTES = 4_096;

  private final byte[] bytes;
  private final String beginning;

  private SourceText(byte[] bytes) {
    this.bytes = bytes;
    int length = Math.min(bytes.length, BEGINNING_BYTES);
    this.beginning = new String(bytes, 0, length, StandardCharsets.UTF_8).strip();
  }

  /** Reads UTF-8, or what a byte-order mark announces. */
  static SourceText read(InputStream in, Source source) throws IOException {
    byte[] saved = in.readNBytes(ConfigFormat.MAX_BYTES + 1);
    source.checkLimit(Source.NO_LINE, saved.length, ConfigFormat.MAX_BYTES, "bytes");
    ByteArrayOutputStream text = new ByteArrayOutputStream(saved.length);
    try (Writer out = new OutputStreamWriter(text, StandardCharsets.UTF_8)) {
      new UnicodeReader(new ByteArrayInputStream(saved)).transferTo(out);
    } catch (CharacterCodingException notText) {
      IntStream characters = new String(saved, StandardCharsets.UTF_8).chars();
      throw source.mistake(lineOf('\ufffd', characters), Utf8.NOT_TEXT);
    }
    byte[] bytes = text.toByteArray();
    for (byte next : bytes) {
      if (next == 0) {
        IntStream characters = IntStream.range(0, bytes.length).map(at -> bytes[at]);
        throw source.mistake(lineOf('\0', characters), Utf8.NOT_TEXT);
      }
    }
    return new SourceText(bytes);
  }

  private static long lineOf(char wanted, IntStream text) {
    return 1 + text.takeWhile(next -> next != wanted).filter(next -> next == '\n').count();
  }

  int size() {
    return bytes.length;
  }

  boolean isBlank() {
    return beginning.isEmpty() && bytes.length <= BEGINNING_BYTES;
  }

  boolean isExport() {
    return beginning.startsWith(ExportFormat.BEGIN);
  }

  void checkLineLengths(int maxBytes, Source source) {
    long line = 1;
    int length = 0;
    for (byte next : bytes) {
      line += next == '\n' ? 1 : 0;
      length = next == '\n' ? 0 : length + 1;
      source.checkLimit(line, length, maxBytes, "bytes in one line");
    }
  }

  InputStream stream() {
    return new ByteArrayInputStream(bytes);
  }

  Reader reader() {
    return new BufferedReader(new InputStreamReader(stream(), StandardCharsets.UTF_8));
  }
}
