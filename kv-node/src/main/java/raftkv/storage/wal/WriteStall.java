package raftkv.storage.wal;

import java.io.IOException;
import raftkv.errors.Shortage;

/**
 * A shortage prevents a write to the log. The {@link SegmentWriter} keeps the data, and tries again
 * when {@link SegmentWriter#resume} is called.
 */
final class WriteStall extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Shortage shortage;
  private final IOException error;

  /** Creates the exception; {@code call} describes the failed call. */
  WriteStall(String call, Shortage shortage, IOException error) {
    super(call, error);
    this.shortage = shortage;
    this.error = error;
  }

  Shortage shortage() {
    return shortage;
  }

  /** The system's error. */
  IOException error() {
    return error;
  }
}
