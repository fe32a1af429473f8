package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.api.TimeMarks.Mark;
import raftkv.ports.Worker;
import raftkv.raft.ClusterId;

class TimeMarkFileTest {
  private static final ClusterId CLUSTER = new ClusterId(1, 2);
  private static final int CAPACITY = 4;

  @TempDir Path directory;

  private final List<String> warnings = new ArrayList<>();

  private TimeMarkFile open(Worker worker) {
    TimeMarkFile file = new TimeMarkFile(directory, CAPACITY, worker, warnings::add);
    var _ = file.load(CLUSTER);
    return file;
  }

  private static void append(TimeMarkFile file, long first, long last) {
    LongStream.rangeClosed(first, last).forEach(i -> file.append(CLUSTER, new Mark(i, 1_000 * i)));
  }

  private List<Long> load(ClusterId cluster) {
    return new TimeMarkFile(directory, CAPACITY, Runnable::run, warnings::add)
        .load(cluster).stream().map(Mark::index).toList();
  }

  private Path path() {
    return directory.resolve(TimeMarkFile.NAME);
  }

  @Test
  void theNewestMarksSurviveRestartsInAFileOfFixedSize() {
    assertThat(load(CLUSTER)).isEmpty();
    append(open(Runnable::run), 1, 6);
    append(open(Runnable::run), 7, 7);

    assertThat(load(CLUSTER)).containsExactly(4L, 5L, 6L, 7L);
    assertThat(path()).hasSize(CAPACITY * TimeMarkFile.RECORD_BYTES);
    assertThat(load(new ClusterId(1, 3))).isEmpty();
    assertThat(warnings).isEmpty();
  }

  @Test
  void damageCostsOnlyTheRecordsThatItHits() throws IOException {
    append(open(Runnable::run), 1, 3);
    byte[] intact = Files.readAllBytes(path());
    for (int at = 0; at < intact.length; at++) {
      long hit = at / TimeMarkFile.RECORD_BYTES + 1L;
      byte[] flipped = intact.clone();
      flipped[at] ^= 1;
      Files.write(path(), flipped);
      assertThat(load(CLUSTER)).hasSize(2).isSubsetOf(1L, 2L, 3L).doesNotContain(hit);
      Files.write(path(), Arrays.copyOf(intact, at));
      assertThat(load(CLUSTER)).isEqualTo(LongStream.range(1, hit).boxed().toList());
    }
    append(open(Runnable::run), 8, 8);
    assertThat(load(CLUSTER)).containsExactly(1L, 2L, 8L);
  }

  @Test
  void aFileThatCannotBeWrittenCausesOneWarningUntilItCan() throws IOException {
    Files.createDirectory(path());
    TimeMarkFile file = open(Runnable::run);
    append(file, 1, 3);
    Files.delete(path());
    append(file, 4, 4);

    assertThat(warnings).singleElement().asString().contains("time-marks cannot be written");
    assertThat(load(CLUSTER)).containsExactly(4L);
  }

  @Test
  void aHungDiskQueuesFewWritesAndLosesNoClear() {
    append(open(Runnable::run), 1, 3);
    List<Runnable> queued = new ArrayList<>();
    TimeMarkFile file = open(queued::add);
    append(file, 4, 1_000);
    file.clear();
    assertThat(queued).hasSize(TimeMarkFile.MAX_QUEUED);

    queued.forEach(Runnable::run);
    queued.clear();
    append(file, 1_001, 1_001);
    queued.forEach(Runnable::run);

    assertThat(load(CLUSTER)).containsExactly(1_001L);
  }
}
