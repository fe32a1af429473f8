package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.storage.ValueDirectory;

final class DefaultHeapTest {
  @TempDir Path parent;

  /** Its state takes 0.6 MiB of heap, nearly all of it from entries after the checkpoint. */
  private Path directoryWithData() throws IOException {
    ValueDirectory data = new ValueDirectory();
    for (int key = 100; key < 950; key++) {
      data.commit(new Put(null, ValueDirectory.key(key), KvValue.bytes(new byte[500])));
    }
    return data.copyTo(parent.resolve("data"));
  }

  private static long choose(long defaultMib, Path directory) {
    String[] arguments = {"--id", "1", "--port", "9001", "--peers", "9001"};
    return DefaultHeap.choose(defaultMib, arguments, Map.of("KV_DATA_DIR", directory.toString()));
  }

  @Test
  void newNodeGetsTheDefault() {
    assertThat(choose(256, parent)).isEqualTo(256);
    assertThat(choose(256, parent.resolve("missing"))).isEqualTo(256);
    assertThat(DefaultHeap.choose(256, new String[] {"--wrong"}, Map.of())).isEqualTo(256);
    assertThat(parent).isEmptyDirectory();
  }

  @Test
  void heapIsLoweredOnlyIfTheDataTakesAtMostHalfOfIt() throws IOException {
    Path directory = directoryWithData();
    assertThat(choose(2, directory)).isEqualTo(2);
    assertThat(choose(1, directory)).isEqualTo(512);

    DefaultHeap.record(directory, 384, true);
    assertThat(choose(1, directory)).as("its container has shrunk").isEqualTo(384);
  }

  @Test
  void dataIsNotMeasuredUnderTheHeapThatItLastHad() throws IOException {
    Path directory = new ValueDirectory().copyTo(parent.resolve("data"));
    Files.writeString(directory.resolve("identity"), "unreadable");
    assertThat(choose(256, directory)).isEqualTo(512);

    DefaultHeap.record(directory, 256, true);
    assertThat(choose(256, directory)).isEqualTo(256);
    assertThat(choose(384, directory)).isEqualTo(384);

    DefaultHeap.record(directory, 400, false);
    assertThat(choose(256, directory)).as("KV_HEAP was set meanwhile").isEqualTo(512);
  }
}
