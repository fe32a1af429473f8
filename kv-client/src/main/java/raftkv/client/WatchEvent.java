package raftkv.client;

import org.jspecify.annotations.Nullable;

/**
 * A change of one key.
 *
 * @param index log index of the change
 * @param entry the entry after the change; null if the key was deleted, by a client or with its
 *     lease
 * @param previous the entry before the change; null if there was none, or it was not requested
 */
public record WatchEvent(
    String key, long index, @Nullable KvEntry entry, @Nullable KvEntry previous) {
  static WatchEvent of(raftkv.proto.kv.v1.WatchEvent event) {
    return new WatchEvent(
        KeyFields.keyOf(event.getEntry()),
        event.getEntry().getModIndex(),
        KvEntry.of(!event.getDeleted(), event.getEntry()),
        KvEntry.of(event.hasPrevious(), event.getPrevious()));
  }

  /** Whether the key was deleted. */
  public boolean isDelete() {
    return entry == null;
  }
}
