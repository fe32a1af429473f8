package raftkv.api.etcd;

import com.google.protobuf.UnsafeByteOperations;
import java.util.List;
import raftkv.proto.etcd.Event;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.WatchResponse;
import raftkv.service.watch.EventCache;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;

/** Encodes changes as the {@code events} of a {@code WatchResponse}. */
final class WatchEvents {

  private final EventCache<WireMessage> cache =
      new EventCache<>((change, withPrevious) ->
          event(change, withPrevious).asField(WatchResponse.EVENTS_FIELD_NUMBER));

  /** The events of a message of ordinary size, which all watchers share. */
  List<WireMessage> shared(List<History.Change> changes, boolean withPrevious) {
    return cache.eventsOf(changes, withPrevious);
  }

  /** Holds nothing per event, because one revision can have any number of them. */
  static WireMessage streamed(List<History.Change> changes, boolean withPrevious) {
    return WireMessage.repeated(
        WatchResponse.EVENTS_FIELD_NUMBER, changes, change -> event(change, withPrevious));
  }

  private static WireMessage event(History.Change change, boolean withPrevious) {
    KvEntry before = change.before();
    KvEntry after = change.after();
    WireMessage current = after == null ? deletion(change) : entry(Event.KV_FIELD_NUMBER, after);
    return before == null || !withPrevious
        ? current
        : WireMessage.concat(List.of(current, entry(Event.PREV_KV_FIELD_NUMBER, before)));
  }

  private static WireMessage entry(int field, KvEntry entry) {
    return RangeResponses.entries(field, List.of(entry), false);
  }

  private static WireMessage deletion(History.Change change) {
    KeyValue.Builder key =
        KeyValue.newBuilder()
            .setKey(UnsafeByteOperations.unsafeWrap(change.key()))
            .setModRevision(change.index());
    return WireMessage.of(Event.newBuilder().setType(Event.EventType.DELETE).setKv(key).build());
  }
}
