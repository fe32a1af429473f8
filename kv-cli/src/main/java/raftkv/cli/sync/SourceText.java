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
import java.util.Arrays;
import org.yaml.snakeyaml.reader.UnicodeReader;
import raftkv.cli.common.input.Utf8;
import raftkv.cli.load.ConfigFormat;
import raftkv.export.ExportFormat;

/** The text of a file that is within the size limit. It is held as UTF-8, which is compact. */
final class SourceText {
  private static final int BEGINNING_BYTES = 4_096;
  private static final int CHUNK_CHARS = 8_192;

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
      copy(new UnicodeReader(new ByteArrayInputStream(saved)), out);
    }
    byte[] bytes = text.toByteArray();
    long line = 1;
    for (byte next : bytes) {
      line += next == '\n' ? 1 : 0;
      if (next == 0) {
        throw source.mistake(line, Utf8.NOT_TEXT);
      }
    }
    return new SourceText(bytes);
  }

  /** Writes a NUL where decoding fails. transferTo would lose the lines just before that. */
  private static void copy(Reader in, Writer out) throws IOException {
    char[] chunk = new char[CHUNK_CHARS + 1];
    try {
      for (int read = 0; read >= 0; read = in.read(chunk, 0, CHUNK_CHARS)) {
        out.write(chunk, 0, read);
        Arrays.fill(chunk, '\0');
      }
    } catch (CharacterCodingException notText) {
      out.write(chunk);
    }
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
