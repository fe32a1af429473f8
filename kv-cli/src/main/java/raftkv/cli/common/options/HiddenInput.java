package raftkv.cli.common.options;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import raftkv.cli.common.AtExit;

/**
 * The controlling terminal with its echo turned off. {@link java.io.Console} will not do: it is
 * unavailable as soon as stdin or stdout is redirected.
 */
final class HiddenInput implements AutoCloseable {
  private static final Path TTY = Path.of("/dev/tty");

  /** A channel, so that Ctrl-C in the shell interrupts the read. */
  private final FileChannel tty = FileChannel.open(TTY);

  private final AtExit atExit = new AtExit(HiddenInput::restoreEcho);

  HiddenInput() throws IOException {
    if (!stty("-echo")) {
      close();
      throw new IOException("stty cannot turn off the echo");
    }
  }

  InputStream stream() {
    return Channels.newInputStream(tty);
  }

  private static void restoreEcho() {
    var _ = stty("echo");
  }

  private static boolean stty(String setting) {
    try {
      Process process =
          new ProcessBuilder("stty", setting)
              .redirectInput(TTY.toFile())
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      return process.onExit().join().exitValue() == 0;
    } catch (IOException missing) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    restoreEcho();
    atExit.forget();
    tty.close();
  }
}
