package raftkv.bench.controlplane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import raftkv.bench.pressure.Bulk;
import raftkv.proto.etcd.Event;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.WatchResponse;

class WatcherTest {
  private static final int VALUE_BYTES = 1_000;
  private static final Writers.Totals WRITES = new Writers.Totals(3, 2 + 5 + 9, 9, 0);

  private static Watcher received(boolean withPrevious, long... revisions) {
    WatchResponse.Builder response = WatchResponse.newBuilder();
    KeyValue previous =
        KeyValue.newBuilder()
            .setKey(Pods.key(1))
            .setModRevision(1)
            .setValue(Bulk.value(VALUE_BYTES))
            .build();
    for (long revision : revisions) {
      Event.Builder event =
          response.addEventsBuilder().setKv(previous.toBuilder().setModRevision(revision));
      if (withPrevious) {
        event.setPrevKv(previous);
      }
    }
    Watcher watcher = new Watcher();
    watcher.onMessage(Skimmed.WATCH.parseResponse(response.build().toByteString().newInput()));
    return watcher;
  }

  @Test
  void isCompleteOnlyWithEveryEventAndPreviousValue() {
    assertThat(received(true, 2, 5, 9).isComplete(WRITES, VALUE_BYTES)).isTrue();
    assertThat(received(false, 2, 5, 9).isComplete(WRITES, VALUE_BYTES)).isFalse();
    assertThat(received(true, 2, 9).isComplete(WRITES, VALUE_BYTES)).isFalse();
    assertThat(received(true, 2, 6, 9).isComplete(WRITES, VALUE_BYTES)).isFalse();
  }

  @Test
  void onlyAFailedWriteExplainsAnExtraEvent() {
    Watcher watcher = received(true, 2, 5, 6, 9);
    assertThat(watcher.isComplete(WRITES, VALUE_BYTES)).isFalse();
    assertThat(watcher.isComplete(new Writers.Totals(3, 2 + 5 + 9, 9, 1), VALUE_BYTES)).isTrue();
  }

  @Test
  void failsOnReorderedEvents() {
    assertThatThrownBy(() -> received(true, 5, 2, 9).hasReached(9))
        .hasMessageContaining("out of order");
  }
}
