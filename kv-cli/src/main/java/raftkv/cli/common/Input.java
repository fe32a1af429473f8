package raftkv.cli.common;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file that the user names. It may be a pipe, so it is only ever read in sequence. The other
 * methods of the JDK's file streams ask for the file's position, depending on the JDK's version,
 * and then fail with "Illegal seek".
 */
public final class Input extends InputStream {
  private final InputStream source;

  private Input(InputStream source) {
    this.source = source;
  }

  public static Input of(Path file) throws IOException {
    return new Input(Files.newInputStream(file));
  }

  @Override
  public int read() throws IOException {
    return source.read();
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    return source.read(into, offset, length);
  }

  @Override
  public void close() throws IOException {
    source.close();
  }
}
