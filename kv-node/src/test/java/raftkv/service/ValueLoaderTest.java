package raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.identity.Client;
import raftkv.node.NoValues;
import raftkv.node.VirtualTime;
import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.values.ValueCache;

class ValueLoaderTest {
  private final VirtualTime time = new VirtualTime();
  private final ValueLoader loader =
      new ValueLoader(time.new Loop(), new NoValues(), Runnable::run, new ValueCache(), 2_000);
  private final List<String> loaded = new ArrayList<>();

  private void load(String client, int count) {
    KvValue value = KvValue.bytes(new byte[100_000]);
    KvEntry entry =
        KvEntry.of(Bytes.wrap(new byte[1]), value, new KvEntry.Versions(1, 1, 1), KvEntry.NO_LEASE);
    for (int i = 0; i < count; i++) {
      loader.load(new Client(client, 1), List.of(entry), values -> loaded.add(client));
    }
  }

  @Test
  void isOverloadedWhileTooManySmallLoadsAreQueued() {
    load("pipeline", 1_999);
    assertThat(loader.isOverloaded()).isFalse();

    load("pipeline", 1);
    assertThat(loader.isOverloaded()).isTrue();

    time.pass(0);
    assertThat(loader.isOverloaded()).isFalse();
  }

  @Test
  void aLoadDoesNotWaitForAllThoseOfAnotherClient() {
    load("heavy", 1_000);
    load("bystander", 1);

    time.pass(0);

    assertThat(loaded).hasSize(1_001);
    assertThat(loaded.indexOf("bystander")).isEqualTo(1);
  }
}
