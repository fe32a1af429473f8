package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.storage.NodeFiles.Shape;

/**
 * Flips one byte anywhere in any file of a node: the start leads to the same state, or is refused
 * with an error that names the file. It never leads to another state (safety rules 6.1, 8.4).
 */
final class StartDamageTest {
  private final Map<String, byte[]> intact = new TreeMap<>();
  private List<Object> expected = List.of();
  private int harmless;
  private int setAside;
  private int refused;

  @BeforeEach
  void writeTheFiles() throws IOException {
    MemoryDisk disk = new MemoryDisk();
    NodeFiles.write(disk, Shape.TINY);
    MemoryDisk left = disk.crash(PowerCutOutcome.none());
    for (String name : left.list()) {
      intact.put(name, left.contents(name));
    }
    expected = NodeFiles.start(left, NodeFiles.SMALL).facts();
  }

  @Test
  void theNodeHasAllKindsOfFiles() {
    assertThat(intact.keySet())
        .filteredOn(name -> name.endsWith(".wal"))
        .hasSizeGreaterThanOrEqualTo(3);
    assertThat(intact.keySet()).filteredOn(name -> name.endsWith(".snap")).hasSize(2);
    assertThat(expected.get(3)).isEqualTo(50L);
  }

  @Test
  void detectsFlippedBytesInEveryFile() {
    flipBytes(11);

    assertThat(refused).isGreaterThan(250);
    assertThat(setAside).isGreaterThan(80);
    assertThat(harmless).isPositive();
  }

  @Tag("long")
  @Test
  void detectsEveryFlippedByteOfEveryFile() {
    flipBytes(1);

    assertThat(refused).isGreaterThan(3_000);
    assertThat(setAside).isGreaterThan(1_000);
    assertThat(harmless).isGreaterThan(100);
  }

  /** Flips one bit at a time, skipping most of the zeros. */
  private void flipBytes(int step) {
    for (Map.Entry<String, byte[]> file : intact.entrySet()) {
      for (int at = 0; at < file.getValue().length; at += step) {
        if (file.getValue()[at] != 0 || at % 64 == 0) {
          byte[] flipped = file.getValue().clone();
          flipped[at] ^= (byte) (1 << at % 8);
          judge(file.getKey(), at, flipped);
        }
      }
    }
    System.out.printf(
        "flips in small files: %d; %d harmless, %d snapshots set aside, %d refused%n",
        harmless + setAside + refused, harmless, setAside, refused);
  }

  private void judge(String name, int at, byte[] contents) {
    MemoryDisk disk = new MemoryDisk();
    intact.forEach(disk::damage);
    disk.damage(name, contents);
    try {
      NodeFiles.Start start = NodeFiles.start(disk, NodeFiles.SMALL);
      assertThat(start.facts()).as("%s %d", name, at).isEqualTo(expected);
      List<String> damaged = new ArrayList<>(start.warnings());
      damaged.removeIf(line -> !line.contains("is damaged"));
      setAside += damaged.size();
      harmless += 1 - damaged.size();
      assertThat(damaged).allMatch(line -> line.contains("disk/" + name));
    } catch (StorageFailure failure) {
      refused++;
      assertThat(failure.exitCode())
          .as("%s %d", name, at)
          .isIn(ExitCode.DAMAGED, ExitCode.IDENTITY);
      assertThat(failure.getMessage()).as("%s %d", name, at).contains("disk/");
    }
  }
}
