package raftkv.cli.sync;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.stream.IntStream;
import raftkv.cli.common.Utf8;
import raftkv.cli.load.ConfigFormat;
import raftkv.export.ExportFormat;

/** A file that is within the size limit and is valid UTF-8, without its byte-order mark. */
final class SourceText {
  private static final int CHUNK = 4_096;
  private static final int BYTE_ORDER_MARK_BYTES = 3;

  private final byte[] bytes;
  private final String beginning;
  private final int start;

  private SourceText(byte[] bytes) {
    this.bytes = bytes;
    String sample = new String(bytes, 0, Math.min(bytes.length, CHUNK), StandardCharsets.UTF_8);
    this.start = sample.startsWith("\ufeff") ? BYTE_ORDER_MARK_BYTES : 0;
    this.beginning = sample.substring(start == 0 ? 0 : 1).strip();
  }

  static SourceText read(InputStream in, Source source) throws IOException {
    byte[] bytes = in.readNBytes(ConfigFormat.MAX_BYTES + 1);
    source.checkLimit(Source.NO_LINE, bytes.length, ConfigFormat.MAX_BYTES, "bytes");
    Utf8.checkBeginning(Arrays.copyOf(bytes, Math.min(bytes.length, CHUNK)), source.name());
    ByteBuffer rest = ByteBuffer.wrap(bytes);
    CharBuffer chunk = CharBuffer.allocate(CHUNK);
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    CoderResult result;
    do {
      result = decoder.decode(rest, chunk.clear(), true);
    } while (result.isOverflow());
    if (result.isError()) {
      long line = 1 + IntStream.range(0, rest.position()).filter(at -> bytes[at] == '\n').count();
      throw source.mistake(line, "it is not UTF-8: " + Utf8.CONVERT);
    }
    return new SourceText(bytes);
  }

  boolean isBlank() {
    return beginning.isEmpty() && bytes.length <= CHUNK;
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
    return new ByteArrayInputStream(bytes, start, bytes.length - start);
  }

  Reader reader() {
    return new BufferedReader(new InputStreamReader(stream(), StandardCharsets.UTF_8));
  }
}
