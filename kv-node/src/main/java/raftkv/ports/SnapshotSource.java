package raftkv.ports;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;

/** A stored snapshot that is open for sending. The store's worker reads it. */
public interface SnapshotSource {
  /**
   * Reads a piece of the file.
   *
   * @param piece called once, on any thread: with the bytes, which are empty after the end of the
   *     file, or with null if the file is damaged and must not be sent
   */
  void read(long offset, int maxBytes, Consumer<@Nullable Bytes> piece);

  /** The error for a client. Only for the callback of a read that has yielded null. */
  Refusal failure();

  /** Closes the file. */
  void close();
}
