package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.PrimitiveIterator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.ports.DurationHistogram;
import raftkv.server.runtime.MeasuredDisk;
import raftkv.storage.FileDisk;

class DiskProbeTest {
  @TempDir private Path directory;

  @Test
  void forcesAFileAndLeavesNothing() throws IOException {
    DurationHistogram forces = new DurationHistogram();
    DurationHistogram outsideWal = new DurationHistogram();
    Files.writeString(directory.resolve(DiskProbe.FILE), "left by a crash");

    DiskProbe.run(new MeasuredDisk(FileDisk.open(directory), forces, outsideWal, name -> false));

    assertThat(forces.countsUpToBounds()).endsWith(5);
    assertThat(outsideWal.countsUpToBounds()).endsWith(5);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void waitsForACpuDoNotCountAsLatency() throws IOException {
    PrimitiveIterator.OfLong startsAndEnds =
        LongStream.of(0, 130, 200, 350, 400, 403, 500, 620, 700, 840).iterator();

    assertThat(DiskProbe.fastestNanos(FileDisk.open(directory), startsAndEnds::nextLong))
        .isEqualTo(3);
  }
}
