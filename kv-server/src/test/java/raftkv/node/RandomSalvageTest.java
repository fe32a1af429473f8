package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.ValueCluster.key;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.admin.Tools;
import raftkv.errors.StorageFailure;
import raftkv.raft.Bytes;
import raftkv.state.model.Delete;
import raftkv.state.model.KvEntry;
import raftkv.storage.MemoryDisk;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * Damages every file of a single node at random. The tool {@code verify} must agree with a start.
 */
@Tag("long")
final class RandomSalvageTest extends SalvagedNode {
  private static final int SECTOR = 512;
  private static final int RUNS_PER_FILE = Integer.getInteger("random.runs", 6);

  /** The places of the large values, by key. */
  private final Map<String, ValueHandle> handles = new TreeMap<>();

  private final Map<String, String> files = new TreeMap<>();

  @TempDir Path temporary;

  @Test
  void aFlippedBitInAnyFileCostsAtMostTheValueThatItHit() throws IOException {
    MemoryDisk intact = mixedDirectory();
    for (String name : intact.list()) {
      for (int run = 0; run < RUNS_PER_FILE && intact.contents(name).length > 0; run++) {
        byte[] contents = intact.contents(name);
        int at = usedOffset(contents);
        String hit = keyAt(name, at);
        contents[at] ^= (byte) (1 << random.nextInt(8));
        Map<String, Bytes> expected = new TreeMap<>(written);
        expected.remove(hit);

        Map<String, Bytes> restored = verifyAndSalvage(intact, name, contents, false);

        assertThat(restored).as("%s:%d %s", name, at, notes).isEqualTo(expected);
        assertThat(findings()).isEqualTo(hit.isEmpty() ? List.of() : List.of("lost key: " + hit));
      }
    }
  }

  @Test
  void afterALostSectorOrFileEveryWrongKeyIsReported() throws IOException {
    MemoryDisk intact = mixedDirectory();
    for (String name : intact.list()) {
      for (int run = 0; run < RUNS_PER_FILE && intact.contents(name).length > 0; run++) {
        byte[] contents = intact.contents(name);
        int at = usedOffset(contents) / SECTOR * SECTOR;
        Arrays.fill(contents, at, Math.min(contents.length, at + SECTOR), (byte) (run % 2 * 0x5A));

        Map<String, Bytes> restored =
            verifyAndSalvage(intact, name, run == 0 ? null : contents, true);

        Set<String> keys = new TreeSet<>(written.keySet());
        keys.addAll(restored.keySet());
        keys.removeIf(key -> Objects.equals(written.get(key), restored.get(key)));
        assertThat(keys).as("%s:%d run %d %s", name, at, run, notes).allMatch(this::isReported);
      }
    }
  }

  /** One checkpoint, value files, and a log of two terms that no longer reaches the beginning. */
  private MemoryDisk mixedDirectory() throws IOException {
    for (int i = 0; i < 60; i++) {
      String key = "k" + random.nextInt(20);
      if (i % 7 == 6 && written.remove(key) != null) {
        write(node, new Delete(null, key(key)));
      } else if (i % 5 == 4 && written.containsKey(key)) {
        swap(key, "k" + random.nextInt(20));
      } else {
        store(key, i % 2 == 0 ? LARGE : 30);
      }
      if (i == 35) {
        node.checkpoint();
      } else if (i == 50) {
        node.restart();
        eventually(() -> leads(node));
      }
    }
    pass(200);
    written.keySet().stream()
        .filter(key -> written.get(key).length() == LARGE)
        .forEach(this::place);
    stop();
    assertThat(node.files(".snap")).hasSize(1);
    assertThat(node.files(".dat")).isNotEmpty();
    assertThat(node.disk.list()).contains("identity").doesNotContain("segment-0000000001.wal");
    return node.disk.afterKill();
  }

  private void place(String key) {
    handles.put(key, node.handle(key));
    files.put(key, node.fileOf(node.handle(key)));
  }

  /** The key whose current large value is there, or the empty string. */
  private String keyAt(String file, int offset) {
    for (String key : handles.keySet()) {
      long from = ValueLocation.offset(handles.get(key).location());
      if (files.get(key).equals(file) && offset >= from && offset < from + LARGE) {
        return key;
      }
    }
    return "";
  }

  /** Prefers headers, which have many zeros, to values and to unused space. */
  private int usedOffset(byte[] contents) {
    boolean header = random.nextBoolean();
    int[] offsets =
        IntStream.range(1, contents.length)
            .filter(at -> contents[at] != 0 && (!header || contents[at - 1] == 0))
            .toArray();
    return offsets.length == 0
        ? random.nextInt(contents.length)
        : offsets[random.nextInt(offsets.length)] - random.nextInt(2);
  }

  /** Replaces or deletes a file, and salvages what is left after an attempt to start. */
  private Map<String, Bytes> verifyAndSalvage(
      MemoryDisk intact, String name, byte @Nullable [] contents, boolean withoutUsers)
      throws IOException {
    node.kill();
    node.disk = intact.afterKill();
    if (contents == null) {
      node.disk.delete(name);
      node.disk.forceDirectory();
    } else {
      node.disk.damage(name, contents);
    }
    String verdict = verify();
    boolean opens = true;
    try {
      node.start();
    } catch (StorageFailure refused) {
      opens = false;
    }
    assertThat(verdict).contains(".:0 start opens=" + opens);
    return salvage(withoutUsers);
  }

  private String verify() throws IOException {
    Path directory = Files.createTempDirectory(temporary, "node");
    for (String name : node.disk.list()) {
      Files.write(directory.resolve(name), node.disk.contents(name));
    }
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream printer = new PrintStream(output, true, StandardCharsets.UTF_8);
    Tools.run(new String[] {"verify", directory.toString()}, printer, printer);
    return output.toString(StandardCharsets.UTF_8);
  }

  private boolean isReported(String key) {
    Matcher bound = Pattern.compile("mod index below (\\d+)").matcher(String.join("\n", notes));
    KvEntry entry = node.machine.get(key(key));
    return notes.contains("lost key: " + key)
        || notes.contains("uncertain key: " + key)
        || (entry == null && isInLostRange(key))
        || (bound.find() && (entry == null || entry.modIndex() < Long.parseLong(bound.group(1))));
  }
}
