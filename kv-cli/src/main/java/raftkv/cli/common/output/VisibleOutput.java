package raftkv.cli.common.output;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import raftkv.export.ExportFormat;

/**
 * Escapes all characters that control a terminal, except for line ends and tabs. All output to a
 * terminal passes through it, so commands do not have to escape.
 */
final class VisibleOutput extends OutputStream {
  private final PrintStream out;

  /** Reports malformed bytes, which is the default of decoders. */
  private final CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();

  private final ByteBuffer bytes = ByteBuffer.allocate(8 << 10);
  private final CharBuffer characters = CharBuffer.allocate(8 << 10);

  VisibleOutput(PrintStream out) {
    this.out = out;
  }

  @Override
  public void write(int one) {
    write(new byte[] {(byte) one}, 0, 1);
  }

  @Override
  public void write(byte[] from, int offset, int length) {
    int end = offset + length;
    for (int at = offset; at < end; ) {
      int part = Math.min(bytes.remaining(), end - at);
      bytes.put(from, at, part);
      at += part;
      show(false);
    }
  }

  /**
   * Prints the complete characters. An incomplete character waits for its other bytes, unless
   * {@code isAll} is true.
   */
  private void show(boolean isAll) {
    bytes.flip();
    CoderResult result;
    do {
      result = decoder.decode(bytes, characters, isAll);
      characters.flip();
      StringBuilder visible = new StringBuilder();
      characters.codePoints().forEach(character -> append(visible, character));
      characters.clear();
      for (int i = 0; result.isMalformed() && i < result.length(); i++) {
        ExportFormat.appendByte(visible, bytes.get());
      }
      out.print(visible);
    } while (!result.isUnderflow());
    bytes.compact();
  }

  private static void append(StringBuilder to, int character) {
    if (character == '\n' || character == '\t') {
      to.append((char) character);
    } else {
      ExportFormat.appendVisible(to, character);
    }
  }

  /**
   * Also prints an incomplete character at the end: callers flush only after complete characters,
   * so its other bytes will not come.
   */
  @Override
  public void flush() throws IOException {
    show(true);
    decoder.reset();
    out.flush();
    if (out.checkError()) {
      throw new IOException("the output cannot be written");
    }
  }
}
