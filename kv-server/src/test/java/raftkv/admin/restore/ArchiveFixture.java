package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import raftkv.archive.FileName;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvEntry;

/** The base of tests that archive a cluster and restore it. */
abstract class ArchiveFixture {
  static final long GAP = RestoreRequest.DEFAULT_GAP;
  static final String LARGE = "large".repeat(200);

  OldCluster old = new OldCluster();

  @TempDir Path temporary;
  Path archive;

  /** The data directory of the last restore. */
  Path directory;

  private int restores;

  @BeforeEach
  void nameTheArchive() {
    archive = temporary.resolve("archive");
  }

  ToolRun restore(Object... options) {
    directory = temporary.resolve("node" + ++restores);
    return ToolRun.restore(archive, directory, options);
  }

  /** Makes the archive like a copy from which nothing was restored. */
  void forgetRestores() throws IOException {
    Replacement.deleteTree(archive.resolve(FileName.RESTORES));
  }

  KvStateMachine restored() {
    return ToolRun.stateOf(directory);
  }

  /** A base at index 2, and segments that end at 4, 6 and 8. */
  List<Path> threeSegments() throws IOException {
    old.archiveBase(archive);
    Path[] segments = new Path[3];
    for (int i = 0; i < segments.length; i++) {
      old.put("small" + i, "x");
      old.put("large" + i, LARGE);
      segments[i] = old.archiveLog(archive);
    }
    return List.of(segments);
  }

  /** Equal entries have the same value and versions. */
  static List<KvEntry> entriesOf(KvStateMachine machine) {
    List<KvEntry> entries = new ArrayList<>();
    machine.now().scan(entries::add);
    return entries;
  }

  static void flipABit(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 4;
    Files.write(file, bytes);
  }
}
