package raftkv.storage.values;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.raft.Bytes;
import raftkv.storage.MemoryDisk;

class ValueWriterTest {
  @ParameterizedTest
  @CsvSource({"false, 6", "true, 2"})
  void aNodeSyncsMoreOftenThanATool(boolean isTool, int syncs) throws IOException {
    MemoryDisk disk = new MemoryDisk();
    ValueFiles files = new ValueFiles(disk);
    if (isTool) {
      files.paceForTool();
    }

    try (ValueWriter writer = new ValueWriter(files)) {
      for (int mib = 0; mib < 12; mib++) {
        writer.append(Bytes.wrap(new byte[1 << 20]));
      }
      writer.sync();
    }

    assertThat(disk.trace())
        .filteredOn(call -> call.startsWith("force ") && !call.equals("force directory"))
        .hasSize(syncs);
  }
}
