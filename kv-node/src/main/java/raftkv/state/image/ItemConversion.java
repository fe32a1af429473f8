package raftkv.state.image;

import java.io.ByteArrayOutputStream;
import org.jspecify.annotations.Nullable;
import raftkv.ports.CheckpointSink;
import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.values.ValueHandle;

/** Passes verified items on to a {@link CheckpointSink}, with handles in place of large values. */
final class ItemConversion {
  private final CheckpointSink sink;
  private final @Nullable KvCapture present;
  private final ByteArrayOutputStream piece = new ByteArrayOutputStream();

  ItemConversion(CheckpointSink sink, @Nullable KvCapture present) {
    this.sink = sink;
    this.present = present;
  }

  /** Adds an item, and the entry in it if its value belongs on disk. */
  void add(Bytes item, @Nullable KvEntry large) {
    Bytes converted =
        large == null
            ? StoredItems.copy(item)
            : StoredItems.withHandle(item, large, sink.store(large.value().bytes(), find(large)));
    // Cuts pieces as StateWriter does, so that a snapshot without handles is stored unchanged.
    if (piece.size() + converted.length() > StateFormat.PIECE_BYTES) {
      flush();
    }
    piece.write(converted.array(), converted.offset(), converted.length());
  }

  void flush() {
    sink.write(Bytes.wrap(piece.toByteArray()));
    piece.reset();
  }

  private @Nullable ValueHandle find(KvEntry entry) {
    KvEntry own = present == null ? null : present.entries().get(entry.keyArray());
    return own != null && own.modIndex() == entry.modIndex() ? own.handle() : null;
  }
}
