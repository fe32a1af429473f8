package raftkv.storage.snapshot;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import raftkv.ports.StateCapture;
import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;
import raftkv.raft.SnapshotMeta;
import raftkv.state.image.KvStateReader;

/** Writes the base backup of a state whose values are all in memory. */
public final class BaseBytes {
  private BaseBytes() {}

  public static byte[] of(StateCapture state, long term) {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    SnapshotFraming framing = new SnapshotFraming();
    LogPosition last = new LogPosition(state.index(), term);
    write(file, framing.header(new SnapshotMeta(last, state.membership())));
    Iterator<Bytes> pieces = state.pieces();
    write(file, framing.chunk(KvStateReader.checking().withoutSecrets(pieces.next())));
    pieces.forEachRemaining(piece -> write(file, framing.chunk(piece)));
    write(file, framing.footer(state.hash()));
    return file.toByteArray();
  }

  private static void write(ByteArrayOutputStream file, ByteBuffer... parts) {
    for (ByteBuffer part : parts) {
      file.write(part.array(), part.arrayOffset() + part.position(), part.remaining());
    }
  }
}
