package raftkv.service.watch;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.service.ValueLoader;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;
import raftkv.state.watch.Batch;

/**
 * The next events of a watch. Their memory is reserved, and the cursor has passed them.
 *
 * @param stored the entries in the events whose values may be on disk
 */
record EventMessage(ClientWatch watch, Batch batch, List<KvEntry> stored) {
  static EventMessage of(ClientWatch watch, Batch batch, boolean withPrevious) {
    List<KvEntry> stored = new ArrayList<>();
    for (History.Change change : batch.changes()) {
      addIfStored(withPrevious ? change.before() : null, stored);
      addIfStored(change.after(), stored);
    }
    return new EventMessage(watch, batch, stored);
  }

  private static void addIfStored(@Nullable KvEntry entry, List<KvEntry> stored) {
    if (entry != null && entry.handle() != null) {
      stored.add(entry);
    }
  }

  boolean isStreamed() {
    return ValueLoader.isStreamed(batch.bytes(), batch.changes().size());
  }
}
